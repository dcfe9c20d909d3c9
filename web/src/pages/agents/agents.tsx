// Agents: the registry of this tenant's agents, with the ones that need attention first.
import { useMemo, useState } from 'preact/hooks';
import { getAgents, retireAgent, type Agent } from '../../api/agents.ts';
import { can, isDenied } from '../../api/session.ts';
import { inert } from '../../lib/logs/line.ts';
import { fullTime, lasted } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { describeVersion } from '../../lib/version.ts';
import { Ask } from '../../parts/ask.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import {
  Details,
  Facts,
  isFound,
  List,
  Missing,
  Search,
  Section,
  Status,
  type Column,
} from '../../parts/registry.tsx';
import { Seg } from '../../parts/seg.tsx';
import { usePoll } from '../../state/live.ts';
import { refreshMs } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { href, param, setParams } from '../../state/url.ts';
import { byUrgency, probeSummary, summary, urgency } from './health.ts';

const STATES = {
  healthy: ['ok', 'Healthy'],
  silent: ['alarm', 'Silent'],
  unknown: ['undet', 'Unknown'],
} as const;
const stateOf = (a: Agent) =>
  a.state === 'healthy' && a.problem ? (['pending', 'Degraded'] as const) : STATES[a.state];
const ISSUES = {
  duplicate_name: 'Duplicate name',
  clock_skew: 'Clock skew',
  delivery: 'Error',
  status: 'Health check',
  rejected_data: 'Rejected data',
};
const FILTERS = [
  ['', 'All'],
  ['attention', 'Needs attention'],
] as const;

const hostHref = (a: Agent): string => href(`/hosts/${encodeURIComponent(a.name)}`);
const heartbeat = (a: Agent): string => `${lasted(a.heartbeat_age_ms)} ago`;
const backlog = (a: Agent): string =>
  a.backlog_records
    ? plural(a.backlog_records, 'record') +
      (a.backlog_age_ms >= 1000 ? `, ${lasted(a.backlog_age_ms)}` : '')
    : '';

const COLUMNS: readonly Column<Agent>[] = [
  { title: 'Site', cell: (a) => inert(a.site) },
  {
    title: 'Version',
    cell: (a) => (
      <>
        {a.outdated && <span class="chip c-warn">outdated</span>} {inert(a.version)}
      </>
    ),
  },
  { title: 'Last heartbeat', class: 'num', cell: heartbeat },
  { title: 'Backlog', class: 'num', cell: backlog },
  { title: 'Probes', cell: probeSummary },
  { title: 'Error', class: 'rest c-warn', cell: (a) => inert(a.problem) },
  {
    title: 'Host',
    class: 'hide-s',
    cell: (a) => (
      <a class="link" href={hostHref(a)}>
        Metrics
      </a>
    ),
  },
];

/** These columns make room for the drawer, which shows the same. */
const IN_DRAWER = ['Probes', 'Host'];

export default function AgentsPage() {
  const [turn, setTurn] = useState(0),
    l = usePoll(getAgents, Math.max(2000, refreshMs.value), false, [turn, param('tenant')]).value,
    agents = useMemo(() => byUrgency(l.data?.agents ?? []), [l.data]),
    filter = param('show') === 'attention' ? 'attention' : '',
    selected = agents.find((a) => a.id === param('sel'));
  const add = !isDenied('keys.manage') && (
    <a class="ctl sm primary" href={href('/add', { tab: 'agent' })}>
      <Ico n="add" s />
      Add an agent
    </a>
  );
  return (
    <div class="page dash">
      <div class="dash-main">
        <div class="head">
          <h1>Agents</h1>
          <span class="sub" role="status">
            {agents.length > 0 && summary(agents)}
          </span>
          <span class="grow" />
          {agents.length > 0 && (
            <>
              <Seg
                label="Agent filter"
                value={filter}
                options={FILTERS}
                onPick={(v) => setParams({ show: v || undefined })}
              />
              <Search label="Name, site or version" />
              {add}
            </>
          )}
        </div>
        <section class="panel oh" aria-label="Agents">
          <Panel l={l} what="the agents" rows={6}>
            {() =>
              agents.length ? (
                <List
                  noun="Agent"
                  rows={agents.filter(
                    (a) =>
                      (!filter || urgency(a)) &&
                      isFound(a.name, a.site, describeVersion(a), a.address),
                  )}
                  stateOf={stateOf}
                  columns={selected ? COLUMNS.filter((c) => !IN_DRAWER.includes(c.title)) : COLUMNS}
                />
              ) : (
                <Empty icon="hosts" title="No agents yet" actions={add}>
                  An agent sends another host’s metrics and logs. It can also capture traffic and
                  run uptime monitors.
                </Empty>
              )
            }
          </Panel>
        </section>
      </div>
      {selected ? (
        <AgentDetails
          key={selected.id}
          agent={selected}
          serverVersion={l.data!.server_version}
          onRetired={() => {
            setParams({ sel: undefined }, true);
            setTurn(turn + 1);
          }}
        />
      ) : (
        l.data && param('sel') && <Missing noun="agent" />
      )}
    </div>
  );
}

function AgentDetails({
  agent: a,
  serverVersion,
  onRetired,
}: {
  agent: Agent;
  serverVersion: string;
  onRetired: () => void;
}) {
  const [retiring, setRetiring] = useState(false),
    running = a.state === 'healthy';
  return (
    <Details title={a.name}>
      <div class="prow">
        <Status of={stateOf(a)} />
        <span class="grow" />
        <a class="ctl sm" href={hostHref(a)}>
          <Ico n="hosts" s />
          Open host
        </a>
        {can('agents.manage') && (
          <button
            type="button"
            class="ctl sm"
            disabled={running}
            title={
              running ? 'Stop the agent first. Only a silent agent can be retired.' : undefined
            }
            onClick={() => setRetiring(true)}
          >
            Retire
          </button>
        )}
      </div>
      {a.state === 'unknown' && (
        <p class="small dim">No heartbeat has arrived since the server’s restart or failover.</p>
      )}
      <Facts
        of={{
          ...Object.fromEntries(
            a.issues?.map((i) => [ISSUES[i.kind], i.message]) ?? [['Error', a.problem]],
          ),
          'Last heartbeat': heartbeat(a),
          Backlog: backlog(a) || (running && 'None'),
          Site: a.site,
          Version:
            describeVersion(a) +
            (a.outdated ? ` (outdated: the server runs ${serverVersion})` : ''),
          Address: a.address,
          'PxL scripts': a.scripts ? 'Enabled' : 'Disabled',
          'Uptime monitors': a.monitors ? 'Enabled' : 'Disabled',
          Started: a.started_ms && fullTime(a.started_ms),
          Registered: fullTime(a.registered_ms),
          ID: a.id,
        }}
      />
      {a.probes.length > 0 && (
        <Section title="Probes">
          <ul class="results">
            {a.probes.map((p) => (
              <li key={p.name}>
                <b class="cut grow">{inert(p.name)}</b>
                <Status of={p.active ? ['ok', 'Active'] : ['undet', 'Inactive']} />
                {p.reason && <p>{inert(p.reason)}</p>}
              </li>
            ))}
          </ul>
        </Section>
      )}
      {retiring && (
        <Ask
          title="Retire this agent?"
          verb="Retire agent"
          danger
          onClose={() => setRetiring(false)}
          run={async () => {
            await retireAgent(a.id);
            toast({ kind: 'ok', text: `Retired ${inert(a.name)}` });
            onRetired();
          }}
        >
          <p class="dim break">
            {inert(a.name)} is removed from the registry and its alarm resolves. Its stored data is
            kept. If it starts again, it registers again unless you revoke its key.
          </p>
        </Ask>
      )}
    </Details>
  );
}
