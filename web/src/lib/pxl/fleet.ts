// What a script's result says about the nodes that ran it. Pure.
import { inert } from '../logs/line.ts';
import { plural, whole } from '../units.ts';
import type { Schema } from './language.ts';
import type { Table } from './table.ts';

export type Entities = Schema['entities'];
const NODES_NAMED = 3;

/** One line for a partial result. Empty if the result is complete and has no warnings. */
export function partialText(incomplete: readonly string[], warnings: readonly string[]): string {
  const more = incomplete.length - NODES_NAMED;
  if (incomplete.length)
    return inert(
      `Incomplete result: missing rows from ${incomplete.slice(0, NODES_NAMED).join(', ')}` +
        (more > 0 ? ` and ${whole(more)} more` : ''),
    );
  if (!warnings.length) return '';
  return inert(`${plural(warnings.length, 'warning')}: ${warnings[0]}`);
}

const KINDS = { services: 'service', pods: 'pod', namespaces: 'namespace', nodes: 'node' };

/** Lists the workloads that have recently run on any node, in one table per kind. */
export const ENTITIES_SCRIPT =
  "import px\ndf = px.DataFrame('process_stats', start_time='-2m')\n" +
  Object.values(KINDS)
    .map((key) => `df.${key} = df.ctx['${key}']\n`)
    .join('') +
  Object.entries(KINDS)
    .map(
      ([kind, key]) => `px.display(df.groupby('${key}').agg(n=('time_', px.count)), '${kind}')\n`,
    )
    .join('');

/** Adds the results of `ENTITIES_SCRIPT` to the entities that the schema lists. */
export function mergeEntities(known: Entities, tables: readonly Table[]): Entities {
  return Object.fromEntries(
    (Object.keys(KINDS) as (keyof Entities)[]).map((kind) => {
      const found = tables.find((t) => t.name === kind)?.rows.map((row) => String(row[0])) ?? [];
      return [kind, [...new Set([...(known[kind] ?? []), ...found])].filter(Boolean).sort()];
    }),
  );
}
