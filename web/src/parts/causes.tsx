// The result of a root-cause analysis: the likely cause, other candidates, and what was not examined.
import type { ComponentChildren } from 'preact';
import type { InsightCause, InsightEntity, Insights } from '../api/insights.ts';
import { comparedRange, confidenceText, likelyCause } from '../lib/causes.ts';
import { rangeClock, type Range } from '../lib/timespec.ts';
import { plural } from '../lib/units.ts';
import { serverPathHref } from '../state/cause_links.ts';
import { serverNow } from '../state/time.ts';
import { ENTITY_ICONS } from './entity_table.tsx';
import { Ico } from './icon.tsx';

const EVIDENCE_ICONS = { promql: 'metrics', logql: 'logs', traceql: 'traces', events: 'deploy' };

export const EntityLink = ({ entity, period }: { entity: InsightEntity; period: Range }) => (
  <a
    class="ctl sm"
    href={serverPathHref(entity.path, period)}
    title={`${entity.kind} ${entity.display_name}`}
  >
    <Ico n={ENTITY_ICONS[entity.kind]} s />
    <span class="cut">{entity.display_name}</span>
  </a>
);

const Cause = ({
  cause,
  period,
  likely,
}: {
  cause: InsightCause;
  period: Range;
  likely?: boolean;
}) => (
  <div class={likely ? 'cause likely' : 'cause'}>
    <p>{cause.summary}.</p>
    <div class="alarm-offers">
      <EntityLink entity={cause.entity} period={period} />
      <span class="dim small" title={`${cause.confidence.toFixed(2)} on a scale from 0 to 1`}>
        {confidenceText(cause.confidence)}
      </span>
    </div>
    <ul class="evidence" aria-label="Evidence">
      {cause.evidence.map((evidence, i) => (
        <li key={i}>
          <Ico n={EVIDENCE_ICONS[evidence.language]} s />
          <a class="link" href={serverPathHref(evidence.path, period)} title={evidence.query}>
            {evidence.summary}
          </a>
        </li>
      ))}
    </ul>
  </div>
);

function Omissions({ report, open }: { report: Insights; open: boolean }) {
  const signals = [...new Set(report.not_examined.map((omission) => omission.signal))];
  if (!signals.length) return null;
  return (
    <details open={open}>
      <summary>Not fully examined: {signals.join(', ')}</summary>
      <ul class="omissions">
        {report.not_examined.map(({ signal, reason }) => (
          <li key={signal + reason}>
            <b>{signal}:</b> {reason}
          </li>
        ))}
      </ul>
    </details>
  );
}

/** The panel around a result, or around the reason why there is none. */
export const CausesPanel = ({
  title,
  note,
  actions,
  children,
}: {
  title: string;
  note?: string;
  actions?: ComponentChildren;
  children: ComponentChildren;
}) => (
  <section class="panel causes" aria-label="Root-cause analysis">
    <header>
      <h2>{title}</h2>
      {note && <span class="faint small">{note}</span>}
      <span class="r small">{actions}</span>
    </header>
    {children}
  </section>
);

const clockRange = (start: number, end: number): string =>
  rangeClock({ fromMs: start * 1000, toMs: end * 1000 }, serverNow());

function whyNoCause(report: Insights): string {
  const unrelated = likelyCause(report);
  if (unrelated)
    return `At the same time, with no known connection to the alarm: ${unrelated.summary}.`;
  if (report.causes.length) return 'Some signals changed, but the evidence is weak.';
  return 'The analysis found no significant change in the data that it could examine.';
}

export function Causes({
  report,
  likely = likelyCause(report),
  expanded = false,
  actions,
}: {
  report: Insights;
  /** The server chooses it for alarms and incidents, because it must be related to their entities. */
  likely?: InsightCause | null;
  expanded?: boolean;
  actions?: ComponentChildren;
}) {
  const period = comparedRange(report),
    others = report.causes.filter(
      (c) => c.entity.path !== likely?.entity.path || c.summary !== likely.summary,
    );
  return (
    <CausesPanel
      title={likely ? 'Likely cause' : 'No likely cause found'}
      note={`${clockRange(report.start, report.end)} compared with ${clockRange(report.baseline_start, report.baseline_end)}`}
      actions={actions}
    >
      {likely ? <Cause cause={likely} period={period} likely /> : <p>{whyNoCause(report)}</p>}
      {report.warnings?.map((warning) => (
        <p key={warning} class="c-warn">
          {warning}
        </p>
      ))}
      {others.length > 0 && (
        <details open={expanded}>
          <summary>{plural(others.length, likely ? 'other candidate' : 'candidate')}</summary>
          {others.map((cause, i) => (
            <Cause key={i} cause={cause} period={period} />
          ))}
        </details>
      )}
      <Omissions report={report} open={expanded || !report.causes.length} />
    </CausesPanel>
  );
}
