// Converts the address of a Grafana dashboard, as in bookmarks and alert annotations. Pure.
import { ALL, toParam } from '../dash/vars.ts';
import { formatQuery } from '../query_string.ts';
import { rangeText } from '../timespec.ts';

/** `/d/UID/slug?from=…&var-…` as `/dash/UID?t=…&var-…`; null for any other path. */
export function fromGrafanaAddress(path: string, search: string): string | null {
  const uid = /^\/d\/([\w-]+)/.exec(path)?.[1];
  if (!uid) return null;
  const given = new URLSearchParams(search),
    from = given.get('from'),
    params: Record<string, string | undefined> = {
      t: from ? rangeText({ from, to: given.get('to') || 'now' }) : undefined,
      tenant: given.get('tenant') ?? undefined,
    };
  for (const key of given.keys()) {
    if (!key.startsWith('var-')) continue;
    const values = given.getAll(key);
    params[key] = values.includes('All') || values.includes('$__all') ? ALL : toParam(values);
  }
  return `/dash/${uid}${formatQuery(params)}`;
}
