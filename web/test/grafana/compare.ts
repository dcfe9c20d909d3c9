// Compares what Belfry and Grafana display for every panel of the dashboards in a directory.
// Fails if under 95 % agree, or if the import report calls a differing panel unchanged.
import { readFileSync, readdirSync } from 'node:fs';
import { importGrafana } from '../../src/lib/grafana/import.ts';
import { displayed, stored } from '../unit/displayed.ts';
import { MODELED, expected, type Untyped } from './oracle.ts';
import { equivalent } from './quantity.ts';
import { END_S, synthesize } from './synthetic.ts';

const panelsOf = (parent: Untyped): Untyped[] =>
  [...(parent.panels ?? []), ...(parent.rows ?? [])].flatMap((p) => [p, ...panelsOf(p)]);

function difference(grafana: string[][], belfry: string[][], table: boolean): string {
  if (grafana.length !== belfry.length) return `${belfry.length} rows instead of ${grafana.length}`;
  // Where a legend is empty, Grafana shows "Value" and Belfry the names of the missing labels.
  const row = grafana.findIndex(
    (cells, i) =>
      cells.length !== belfry[i]!.length ||
      cells.some(
        (cell, k) => !(!table && !k && cell === 'Value') && !equivalent(cell, belfry[i]![k]!),
      ),
  );
  return row < 0
    ? ''
    : `\n  Grafana: ${grafana[row]!.join(' | ')}\n  Belfry:  ${belfry[row]!.join(' | ')}`;
}

const directory = process.argv[2]!,
  totals: Record<string, Record<string, number>> = {};
for (const file of readdirSync(directory).filter((name) => name.endsWith('.json'))) {
  const dashboard = JSON.parse(readFileSync(`${directory}/${file}`, 'utf8'));
  for (const given of panelsOf(dashboard)) {
    if (!given.targets?.length || ['row', 'text'].includes(given.type) || given.repeatPanelId)
      continue;
    const imported = importGrafana({ ...dashboard, rows: [], panels: [given] }, END_S * 1000);
    if (imported instanceof Error) throw imported;
    const panel = stored(imported.dashboard),
      { verdict, notes } = imported.report.items.find((item) => item.kind === 'panel')!,
      count = (what: string): void => {
        for (const type of ['all', panel.type]) {
          totals[type] ??= {};
          totals[type][what] = (totals[type][what] ?? 0) + 1;
        }
      },
      print = (what: string, detail: string): void => {
        count(what);
        console.log(`${what}: ${file}: ${given.title}: ${detail}`);
      };
    count('panels');
    if (verdict !== 'taken') print('reported', notes.join('; '));
    if (verdict === 'left') continue;
    const grafana = ['heatmap', 'logs'].includes(panel.type)
      ? []
      : await expected(given).catch((error: Error) => error);
    if (grafana instanceof Error || !grafana.length) {
      print('not compared', String(grafana) || 'the oracle has no result');
      continue;
    }
    const belfry = displayed(panel, (q, request) =>
        synthesize(q.expr, q.legend, JSON.stringify(given.transformations ?? []), request),
      ),
      detail = difference(grafana, belfry, panel.type === 'table');
    if (detail) print(verdict === 'taken' ? 'differs silently' : 'differs', detail);
    else count('equal');
    if (!detail && verdict === 'taken') count('equal and unchanged');
    if (given.transformations?.some((t: Untyped) => MODELED[t.id])) count('modeled');
  }
}
console.table(totals);
const all = totals['all'] ?? {};
process.exit(all['equal']! / all['panels']! >= 0.95 && !all['differs silently'] ? 0 : 1);
