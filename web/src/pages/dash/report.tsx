import {
  IMPORTED_SERIES_MAX,
  VERDICT_WORDS,
  reportLine,
  type Report,
  type Verdict,
} from '../../lib/grafana/report.ts';
import { Glyph } from '../../parts/state.tsx';

const KINDS = { panel: 'Panel', variable: 'Variable', dashboard: 'Dashboard' } as const;
const ORDER: Record<Verdict, number> = { left: 0, changed: 1, taken: 2 };

/** What was taken over, what differs and what is missing, the worst first. */
export const ReportTable = ({ r }: { r: Report }) => (
  <section class="report" aria-label="Import report">
    <p class="dim small">
      {r.schema === null ? 'Grafana' : `Grafana, schema ${r.schema}`}. {reportLine(r)} All panels
      use Belfry’s styling, number formatting and resolution, and show more than{' '}
      {IMPORTED_SERIES_MAX} series only on request.
    </p>
    <ul class="rep">
      {[...r.items]
        .sort((a, b) => ORDER[a.verdict] - ORDER[b.verdict])
        .map((i, k) => (
          <li key={k}>
            <Glyph s={i.verdict === 'taken' ? 'ok' : i.verdict === 'left' ? 'alarm' : 'undet'} />
            <span class="rep-t">
              <span class="rep-n">
                <span class="faint">{KINDS[i.kind]}</span> <b>{i.name}</b>{' '}
                <span class="faint small">{VERDICT_WORDS[i.verdict]}</span>
              </span>
              {i.notes.map((n, j) => (
                <span class="dim small" key={j}>
                  {n}
                </span>
              ))}
            </span>
          </li>
        ))}
    </ul>
  </section>
);
