// The open incidents of several alarms, in the selected environment.
import { listIncidents, type Incident } from '../api/insights.ts';
import { usePoll } from './live.ts';
import { environment, param } from './url.ts';

const REFRESH_MS = 5000,
  LOADED = 200,
  NONE: readonly Incident[] = [];

/** Alarms are shown individually if their incident is not loaded. Requests nothing while no alarm fires. */
export const useOpenIncidents = (firingCount: number): readonly Incident[] =>
  usePoll(
    async (signal) =>
      firingCount
        ? (
            await listIncidents(
              { status: 'open', min_alarms: 2, environment: environment.value, limit: LOADED },
              signal,
            )
          ).incidents
        : NONE,
    REFRESH_MS,
    false,
    [firingCount, environment.value, param('tenant')],
  ).value.data ?? NONE;
