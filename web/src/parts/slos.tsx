// SLOs with their remaining error budgets: those of a service or an uptime monitor, or all of them.
import { useState } from 'preact/hooks';
import { listEntities } from '../api/entities.ts';
import { can } from '../api/session.ts';
import { deleteSlo, getSloBudget, listSlos, type Slo, type SloBudget } from '../api/slos.ts';
import { displayName } from '../lib/entity.ts';
import { inert } from '../lib/logs/line.ts';
import { fmt, plural } from '../lib/units.ts';
import { entityHref } from '../state/entity_links.ts';
import { useAsk, usePoll } from '../state/live.ts';
import { environment, href } from '../state/url.ts';
import { Ask } from './ask.tsx';
import { Panel } from './empty.tsx';
import { SloForm, type SloTarget } from './slo_form.tsx';

/** Each budget reads a whole period of data. */
const BUDGET_REFRESH_MS = 60_000,
  PAGE_SIZE = 20;

function covers(s: SloTarget, target: SloTarget | undefined): boolean {
  if (!target) return !environment.value || !s.environment || s.environment === environment.value;
  return (['monitor', 'service', 'namespace', 'environment'] as const).every(
    (key) => (s[key] ?? '') === (target[key] ?? ''),
  );
}

const subjectHref = (s: SloTarget): string =>
  s.service
    ? entityHref({
        type: 'service',
        name: s.service,
        namespace: s.namespace ?? '',
        environment: s.environment ?? '',
      })
    : href('/uptime', { q: s.monitor });

/** Names the candidates if the SLO's namespace or environment matches no service. */
function NoData({ target }: { target: SloTarget }) {
  const l = useAsk(
      target.service ? (s) => listEntities({ type: 'service', search: target.service }, s) : null,
      [target.service],
    ).value,
    // Logs without an environment can form an entity of their own, which has no requests.
    named =
      l.data?.entities.filter(
        (e) => e.name === target.service && e.signals.some((s) => s !== 'logs'),
      ) ?? [];
  if (l.data && !named.length)
    return (
      <span class="c-warn break">
        No data: no service with requests is named “{inert(target.service ?? '')}”.
      </span>
    );
  if (
    !named.length ||
    named.some((e) =>
      covers(target, { service: e.name, namespace: e.namespace, environment: e.environment }),
    )
  )
    return <span class="faint">No data in this period</span>;
  return (
    <span class="c-warn break">
      No data: no service has this SLO's namespace and environment. Found:{' '}
      {inert(named.map((e) => displayName(e)).join(', '))}.
    </span>
  );
}

function Budget({ slo: { settings }, budget: b }: { slo: Slo; budget: SloBudget }) {
  if (b.remaining_ratio === null) return <NoData target={settings} />;
  const left = Math.max(0, b.remaining_ratio),
    facts = [
      `${Number(((b.good_ratio ?? 0) * 100).toFixed(3))} % achieved`,
      settings.monitor
        ? `down for ${fmt(b.bad * 60, 'seconds')} of ${fmt(b.allowed * 60, 'seconds')} allowed`
        : plural(Math.round(b.bad), settings.latency_ms ? 'slow request' : 'failed request'),
      b.burn_rate !== null && `burn rate ${b.burn_rate.toFixed(1)}× in the last hour`,
      b.days_with_data < settings.period_days && `data for ${plural(b.days_with_data, 'day')}`,
    ];
  return (
    <>
      <span class="prow">
        <meter aria-label="Remaining error budget" value={left} low={0.25} optimum={1} />
        <b class={left ? '' : 'c-alarm'}>
          {left ? `${fmt(left, 'ratio')} of the budget left` : 'Budget exhausted'}
        </b>
      </span>
      <span class="faint small">{facts.filter(Boolean).join(' · ')}</span>
    </>
  );
}

function Row({
  slo,
  linked,
  onEdit,
  onDelete,
}: {
  slo: Slo;
  linked: boolean;
  onEdit: () => void;
  onDelete: () => void;
}) {
  const l = usePoll((s) => getSloBudget(slo.name, s), BUDGET_REFRESH_MS, false, [
      slo.revision,
    ]).value,
    name = inert(slo.name);
  return (
    <li>
      <div class="break">
        <b>
          {linked ? (
            <a class="link" href={subjectHref(slo.settings)}>
              {name}
            </a>
          ) : (
            name
          )}
        </b>
        <span class="faint small">{slo.description}</span>
        {slo.settings.alarms && slo.alarm_definition_ids.length < 2 && (
          <span class="c-warn small">
            A burn-rate alarm was deleted. Save the SLO to restore it.
          </span>
        )}
      </div>
      <div>
        <Panel l={l} what="the error budget" rows={1}>
          {(budget) => <Budget slo={slo} budget={budget} />}
        </Panel>
      </div>
      {can('slos.write') && (
        <span class="prow">
          <button type="button" class="ctl sm" aria-label={`Edit ${name}`} onClick={onEdit}>
            Edit
          </button>
          <button type="button" class="ctl sm" aria-label={`Delete ${name}`} onClick={onDelete}>
            Delete
          </button>
        </span>
      )}
    </li>
  );
}

export default function Slos({ target }: { target?: SloTarget }) {
  const [version, setVersion] = useState(0),
    reload = (): void => setVersion((n) => n + 1),
    l = useAsk(listSlos, [version]).value,
    slos = l.data?.filter((slo) => covers(slo.settings, target)) ?? [],
    [limit, setLimit] = useState(PAGE_SIZE),
    [editing, setEditing] = useState<Slo | 'new' | null>(null),
    [deleting, setDeleting] = useState<Slo | null>(null);
  return (
    <section class="panel slos" aria-label="SLOs">
      <header>
        <h2>{target ? 'SLOs' : 'Error budgets'}</h2>
        {target && can('slos.write') && (
          <span class="r">
            <button type="button" class="ctl sm" onClick={() => setEditing('new')}>
              New SLO
            </button>
          </span>
        )}
      </header>
      <Panel l={l} what="the SLOs" rows={1} again={reload}>
        {() => (
          <ul>
            {slos.slice(0, limit).map((slo) => (
              <Row
                key={slo.name}
                slo={slo}
                linked={!target}
                onEdit={() => setEditing(slo)}
                onDelete={() => setDeleting(slo)}
              />
            ))}
            {slos.length > limit && (
              <li>
                <button type="button" class="ctl sm" onClick={() => setLimit(limit + PAGE_SIZE)}>
                  Show more
                </button>
              </li>
            )}
            {!slos.length && (
              <li class="faint">
                No SLOs yet.{' '}
                {target
                  ? 'An SLO tracks an error budget and alerts when it burns too fast.'
                  : 'Create one on the page of a service or an uptime monitor.'}
              </li>
            )}
          </ul>
        )}
      </Panel>
      {editing && (
        <SloForm
          target={target ?? {}}
          before={editing === 'new' ? null : editing}
          taken={l.data?.map((slo) => slo.name) ?? []}
          onClose={() => setEditing(null)}
          onSaved={reload}
        />
      )}
      {deleting && (
        <Ask
          title="Delete this SLO?"
          verb="Delete SLO"
          danger
          onClose={() => setDeleting(null)}
          run={() => deleteSlo(deleting.name).then(reload)}
        >
          <p class="dim break">This deletes {inert(deleting.name)} and its burn-rate alarms.</p>
        </Ask>
      )}
    </section>
  );
}
