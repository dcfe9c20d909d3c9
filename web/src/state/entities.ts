// The entities of one type in the selected environment and time range.
import { listEntities, type EntityList, type EntityType } from '../api/entities.ts';
import { useAsk, type Loaded } from './live.ts';
import { range } from './time.ts';
import { environment, param } from './url.ts';

const REFRESH_MS = 10_000;

export function useEntities(type: EntityType, search: string): Loaded<EntityList> {
  const since_ms = Math.floor(range.value.fromMs / REFRESH_MS) * REFRESH_MS;
  return useAsk(
    (s) => listEntities({ type, search, since_ms, environment: environment.value }, s),
    [type, search, since_ms, environment.value, param('tenant')],
  ).value;
}
