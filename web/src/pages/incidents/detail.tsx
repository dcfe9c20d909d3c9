// One incident: its likely cause, alarms and timeline.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import { exportIncident, getIncident, type IncidentDetail } from '../../api/insights.ts';
import { clock, fullTime, lasted, type Range } from '../../lib/timespec.ts';
import { whole } from '../../lib/units.ts';
import { Causes, CausesPanel, EntityLink } from '../../parts/causes.tsx';
import { Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { IncidentBadge, IncidentFacts } from '../../parts/incident_list.tsx';
import { Sev } from '../../parts/sev.tsx';
import { Glyph } from '../../parts/state.tsx';
import { serverPathHref, whatChangedHref } from '../../state/cause_links.ts';
import { useAsk } from '../../state/live.ts';
import { saveFile } from '../../state/save_file.ts';
import { now, serverNow } from '../../state/time.ts';
import { copy, toast } from '../../state/toast.ts';
import { href } from '../../state/url.ts';

const CONTEXT_MS = 1_800_000,
  ONSET_MS = 300_000,
  ROWS = 30,
  TIMELINE_MARKS = {
    fired: <Glyph s="alarm" />,
    affected: <Glyph s="alarm" />,
    resolved: <Glyph s="ok" />,
    acknowledged: <Ico n="check" s />,
    event: <Ico n="deploy" s />,
    cause: <Ico n="search" s />,
  };

interface Props {
  incident: IncidentDetail;
}

/** The time range of linked pages. */
const contextRange = ({ started_ms, resolved_ms, timeline }: IncidentDetail): Range => ({
  fromMs: Math.min(started_ms, timeline[0]?.at_ms ?? started_ms) - CONTEXT_MS,
  toMs: (resolved_ms ?? serverNow()) + CONTEXT_MS,
});

export function IncidentPage({ id }: { id: string }) {
  const l = useAsk((signal) => getIncident(id, signal), [now.value]).value;
  return (
    <div class="page cause-page">
      <div class="head">
        <a class="entity-list" href={href('/incidents')}>
          <Ico n="alarms" s />
          Incidents
        </a>
        <h1>{l.data?.title ?? 'Incident'}</h1>
        <span class="grow" />
        {l.data && <Export id={l.data.id} />}
      </div>
      <Panel l={l} what="this incident" rows={8}>
        {(incident) => (
          <>
            <Summary incident={incident} />
            {incident.cause ? (
              <Analysis incident={incident} />
            ) : (
              <p class="alarm-lead">{incident.alarms[0]?.summary}</p>
            )}
            <div class="entity-columns">
              <Alarms incident={incident} />
              <Timeline incident={incident} />
            </div>
            {!incident.cause && <Analysis incident={incident} />}
          </>
        )}
      </Panel>
    </div>
  );
}

function Export({ id }: { id: string }) {
  const exportTo = (deliver: (markdown: string) => unknown) => (): void =>
    void exportIncident(id).then(deliver, (e: unknown) =>
      toast({ kind: 'error', text: 'The export failed', detail: messageOf(e) }),
    );
  return (
    <span class="dacts">
      <button
        type="button"
        class="ctl sm"
        onClick={exportTo((markdown) => copy(markdown, 'Markdown'))}
      >
        <Ico n="copy" s />
        Copy Markdown
      </button>
      <button
        type="button"
        class="ctl sm"
        onClick={exportTo((markdown) => saveFile(`incident-${id}.md`, markdown, 'text/markdown'))}
      >
        <Ico n="download" s />
        Export Markdown
      </button>
    </span>
  );
}

function Summary({ incident }: Props) {
  const more = incident.entities_total - incident.entities.length;
  return (
    <div class="alarm-offers">
      <IncidentBadge incident={incident} />
      <Sev s={incident.severity} />
      <IncidentFacts incident={incident} />
      <span class="grow" />
      <span class="alarm-offers">
        {incident.entities.map((entity) => (
          <EntityLink key={entity.path} entity={entity} period={contextRange(incident)} />
        ))}
        {more > 0 && <span class="faint small">and {whole(more)} more</span>}
      </span>
    </div>
  );
}

function Analysis({
  incident: {
    report,
    cause,
    started_ms,
    entities: [first],
  },
}: Props) {
  if (report) return <Causes report={report} likely={cause} />;
  const onset = { fromMs: started_ms - ONSET_MS, toMs: started_ms + ONSET_MS };
  return (
    <CausesPanel title="Root-cause analysis">
      <p>
        No analysis is stored for this incident.{' '}
        <a
          class="link"
          href={whatChangedHref(onset, first ? { ...first, type: first.kind } : null)}
        >
          Analyze now
        </a>
      </p>
    </CausesPanel>
  );
}

function ListPanel({ title, children }: { title: string; children: ComponentChildren[] }) {
  const [expanded, setExpanded] = useState(false);
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
      </header>
      <ol class="change-list incident-rows">{expanded ? children : children.slice(0, ROWS)}</ol>
      {!expanded && children.length > ROWS && (
        <div class="more-row">
          <button type="button" class="ctl sm" onClick={() => setExpanded(true)}>
            Show all {whole(children.length)}
          </button>
        </div>
      )}
    </section>
  );
}

const Alarms = ({ incident }: Props) => (
  <ListPanel title="Alarms">
    {incident.alarms.map((alarm) => (
      <li key={alarm.id + alarm.fired_ms}>
        <Glyph s={alarm.resolved_ms ? 'ok' : 'alarm'} />
        <span class="break">
          <a
            class="link"
            href={href(`/alarms/${encodeURIComponent(alarm.id)}`, {
              fired: String(alarm.fired_ms),
            })}
          >
            {alarm.name}
          </a>{' '}
          <span class="dim">{alarm.entity?.display_name}</span>
          <span class="blk">{alarm.summary}</span>
          <span class="faint small blk">
            {alarm.resolved_ms ? 'Resolved after' : 'Firing for'}{' '}
            {lasted((alarm.resolved_ms ?? serverNow()) - alarm.fired_ms)}
            {alarm.relation && ` · ${alarm.relation}`}
          </span>
        </span>
      </li>
    ))}
  </ListPanel>
);

const Timeline = ({ incident }: Props) => (
  <ListPanel title="Timeline">
    {incident.timeline.map(({ at_ms, kind, text, path }, i) => (
      <li key={i}>
        <time class="faint" title={fullTime(at_ms)}>
          {clock(at_ms, serverNow(), true)}
        </time>
        {TIMELINE_MARKS[kind]}
        <a class={path ? 'break hov' : 'break'} href={serverPathHref(path, contextRange(incident))}>
          {kind === 'fired' && <b>Fired: </b>}
          {kind === 'cause' && <b>Likely cause: </b>}
          {text}
        </a>
      </li>
    ))}
  </ListPanel>
);
