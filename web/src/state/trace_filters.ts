// Parses typed trace filters with the attribute names of the selected time range.
import { attributesSeen } from '../api/traces.ts';
import type { Groups } from '../lib/trace/filters.ts';
import { range } from './time.ts';

export async function typedFilters(text: string, services?: readonly string[]): Promise<Groups> {
  const names = async (scope?: string): Promise<string[]> =>
      (/[=:<>]/.test(text)
        ? await attributesSeen(range.peek(), undefined, scope).catch(() => [])
        : []
      ).map((a) => (scope ? `${scope}.${a.name}` : a.name)),
    [{ readFilters }, own, ...scoped] = await Promise.all([
      import('../lib/trace/typed.ts'),
      names(),
      names('event'),
      names('link'),
    ]);
  return readFilters(text, own, scoped.flat(), services);
}
