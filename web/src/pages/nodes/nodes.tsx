// Nodes: who leads the cluster, who is behind, and what the loss of each would mean.
import { useState } from 'preact/hooks';
import { getNodes, getShards, lead, removeNode, type Node, type Nodes } from '../../api/nodes.ts';
import { can } from '../../api/session.ts';
import { getStatus } from '../../api/status.ts';
import { ago, fullTime } from '../../lib/timespec.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { describeVersion } from '../../lib/version.ts';
import { Ask } from '../../parts/ask.tsx';
import { Copyable } from '../../parts/copyable.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Bar, Glyph, StateBadge, type State } from '../../parts/state.tsx';
import { usePoll } from '../../state/live.ts';
import { narrow } from '../../state/theme.ts';
import { refreshMs, serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { judge } from './judge.ts';
import { areShardsDegraded, Shards } from './shards.tsx';

const SECRET = '/etc/belfry/secret';
const CLOCK_MS = 1000; // between two nodes; a node with more may not join
const ROLE: Record<Node['role'], string> = {
  leader: 'leader',
  follower: 'follower',
  learner: 'learner (non-voting)',
  joining: 'joining',
};
const stateOf = (n: Node): State => (n.answers ? 'ok' : n.role === 'joining' ? 'undet' : 'alarm');
const behind = (n: Node): string =>
  !n.answers ? '' : n.behind ? plural(n.behind, 'record') : 'none';

/** Why it does not answer, or what is odd about it. */
function trouble(n: Node): string {
  if (n.link && !n.link.open && !n.answers) return n.link.error || 'not connected yet';
  const ahead = n.link?.clock_ahead_ms ?? 0;
  if (n.answers && Math.abs(ahead) > CLOCK_MS)
    return `clock is ${fmt(Math.abs(ahead) / 1000, 'seconds')} ${ahead > 0 ? 'ahead' : 'behind'}`;
  return '';
}

export default function NodesPage() {
  const [turn, setTurn] = useState(0),
    [asked, setAsked] = useState<{ node: Node; what: 'lead' | 'remove' } | null>(null),
    l = usePoll(getNodes, Math.max(1000, refreshMs.value), false, [turn]).value,
    n = l.data,
    admin = can('server.manage'),
    shards = usePoll(
      async (s) => (admin ? getShards(s) : null),
      Math.max(1000, refreshMs.value),
      false,
      [admin],
    ).value.data,
    // Other users get the health check, which names no bucket or broker.
    sharded = n?.unavailable_shards !== undefined,
    check = usePoll(
      async (s) => (sharded && !admin ? getStatus(s) : null),
      Math.max(1000, refreshMs.value),
      false,
      [admin, sharded],
    ).value.data?.checks?.find((one) => one.id === 'shards'),
    degraded = shards?.enabled
      ? areShardsDegraded(shards)
      : !!n?.unavailable_shards || check?.level === 'error',
    verdict = n?.cluster ? judge(n) : null;
  return (
    <div class="page">
      <div class="head">
        <h1>Nodes</h1>
        {verdict && !(degraded && verdict.state === 'ok') && (
          <StateBadge s={verdict.state} word={verdict.word} />
        )}
        {degraded && <StateBadge s="alarm" word="SHARDS DEGRADED" />}
        <span class="sub" role="status">
          {verdict?.sentence}
        </span>
      </div>
      {check?.findings.map((finding) => (
        <p class="pbox c-warn break" key={finding}>
          {finding}
        </p>
      ))}
      <Panel l={l} what="the nodes" rows={3}>
        {(x) =>
          x.cluster ? (
            <List n={x} may={admin} onAsk={(node, what) => setAsked({ node, what })} />
          ) : (
            <Alone sharded={!!shards?.enabled} />
          )
        }
      </Panel>
      {shards?.enabled && <Shards all={shards} />}
      {n?.cluster && <Join n={n} />}
      {asked && (
        <Change {...asked} onClose={() => setAsked(null)} onDone={() => setTurn((t) => t + 1)} />
      )}
    </div>
  );
}

const Alone = ({ sharded }: { sharded: boolean }) => (
  <section class="panel">
    <Empty icon="nodes" title="Single node">
      For high availability, run three nodes: data is {sharded ? 'sharded' : 'replicated'}, and the
      cluster tolerates the failure of any one node. Start this server with a secret file, copy the
      file{sharded && ' and the [shards] section'} to two other hosts, and join them:
    </Empty>
    <div class="pbox">
      <Copyable
        what="Commands"
        text={`belfry serve --listen 10.0.0.1:2353 --cluster-secret-file ${SECRET}
belfry serve --listen 10.0.0.2:2353 --cluster-secret-file ${SECRET} --join 10.0.0.1:2353`}
      />
    </div>
  </section>
);

const Join = ({ n }: { n: Nodes }) => {
  const to = n.nodes.find((x) => x.node === n.leader) ?? n.nodes.find((x) => x.node === n.self);
  if (!to) return null;
  return (
    <section class="panel" aria-labelledby="nj">
      <header>
        <h2 id="nj">Add a node</h2>
        <span class="sub">
          run this on a host that has the secret file
          {n.unavailable_shards === undefined
            ? '; the new node replicates the data first'
            : ' and the same [shards] section'}
        </span>
      </header>
      <div class="pbox">
        <Copyable
          what="Command"
          text={`belfry serve --listen ADDRESS:2353 --cluster-secret-file ${SECRET} --join ${to.address}`}
        />
      </div>
    </section>
  );
};

interface Rows {
  n: Nodes;
  may: boolean;
  onAsk: (node: Node, what: 'lead' | 'remove') => void;
}

/** The server refuses to shrink a cluster to two voters. */
const needsEveryNode = (n: Nodes): boolean => n.voters === 3 && n.nodes.length === 3;

const Actions = ({ x, n, may, onAsk }: Rows & { x: Node }) =>
  may && x.node !== n.leader ? (
    <span class="prow">
      {x.role === 'follower' && x.answers && (
        <button
          type="button"
          class="ctl sm ghost"
          aria-label={`Make leader: ${x.name}`}
          onClick={() => onAsk(x, 'lead')}
        >
          Make leader
        </button>
      )}
      <button
        type="button"
        class="ctl sm ghost"
        aria-label={`Remove ${x.name}`}
        disabled={needsEveryNode(n)}
        title={
          needsEveryNode(n)
            ? 'Add another node first. Two voters cannot tolerate a failure.'
            : undefined
        }
        onClick={() => onAsk(x, 'remove')}
      >
        Remove
      </button>
    </span>
  ) : null;

const Disk = ({ x }: { x: Node }) =>
  x.answers && x.disk_total_bytes ? (
    <span title={`${whole(x.disk_free_bytes ?? 0)} of ${whole(x.disk_total_bytes)} bytes`}>
      {fmt(x.disk_free_bytes ?? 0, 'bytes_si')} free
    </span>
  ) : null;

function List(all: Rows) {
  const { n } = all,
    now = serverNow();
  if (narrow.value)
    return (
      <section class="panel cards" aria-label="Nodes">
        {n.nodes.map((x) => (
          <div class="card" key={x.node}>
            <div class="r1">
              <Glyph s={stateOf(x)} />
              <span class="nm">{x.name}</span>
              <span class="when">{ROLE[x.role]}</span>
            </div>
            <div class="small dim">
              {x.answers ? `replication lag: ${behind(x)}, ` : 'unreachable, '}
              <Disk x={x} />
            </div>
            {trouble(x) && <div class="small c-warn break">{trouble(x)}</div>}
            <div class="small faint">Impact of failure: {x.if_lost}</div>
            <Actions {...all} x={x} />
          </div>
        ))}
      </section>
    );
  return (
    <section class="panel oh" aria-label="Nodes">
      <table class="tbl nodes-t">
        <thead>
          <tr>
            <th scope="col">Node</th>
            <th scope="col">Role</th>
            <th scope="col" class="num">
              Replication lag
            </th>
            <th scope="col" class="num">
              Disk
            </th>
            <th scope="col" class="w84">
              <span class="vh">Disk usage</span>
            </th>
            <th scope="col">Version</th>
            <th scope="col">Started</th>
            <th scope="col">Impact of failure</th>
            <th scope="col">
              <span class="vh">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {n.nodes.map((x) => {
            const used = 1 - (x.disk_free_bytes ?? 0) / (x.disk_total_bytes || 1);
            return (
              <tr key={x.node}>
                <td>
                  <span class="nd">
                    <Glyph s={stateOf(x)} />
                    <span class="two">
                      <span>
                        {x.name}
                        {x.node === n.self && <span class="faint"> (this node)</span>}
                      </span>
                      <span class="faint mono">
                        {x.node}, {x.address}
                      </span>
                    </span>
                  </span>
                </td>
                <td>
                  {ROLE[x.role]}
                  {trouble(x) && <span class="blk small c-warn break">{trouble(x)}</span>}
                </td>
                <td class={'num' + (x.behind ? '' : ' faint')}>{behind(x)}</td>
                <td class="num">
                  <Disk x={x} />
                </td>
                <td>
                  {x.answers && (
                    <Bar
                      ratio={used}
                      tone={used > 0.95 ? 'c-alarm' : used > 0.85 ? 'c-warn' : 's8'}
                      label={`${fmt(used, 'ratio')} used`}
                    />
                  )}
                </td>
                <td class="faint">{describeVersion(x)}</td>
                <td class="faint" title={x.start_ms ? fullTime(x.start_ms) : undefined}>
                  {x.start_ms ? ago(x.start_ms, now) : ''}
                </td>
                <td class="dim">{x.if_lost}</td>
                <td class="num">
                  <Actions {...all} x={x} />
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </section>
  );
}

function Change({
  node,
  what,
  onClose,
  onDone,
}: {
  node: Node;
  what: 'lead' | 'remove';
  onClose: () => void;
  onDone: () => void;
}) {
  const leads = what === 'lead';
  return (
    <Ask
      title={leads ? `Transfer leadership to ${node.name}?` : `Remove ${node.name}?`}
      verb={leads ? 'Make leader' : 'Remove node'}
      danger={!leads}
      onClose={onClose}
      run={async () => {
        await (leads ? lead(node.node) : removeNode(node.node));
        toast({
          kind: 'ok',
          text: leads
            ? `${node.name} is now the leader`
            : `${node.name} was removed from the cluster`,
        });
        onDone();
      }}
    >
      <p class="dim">
        {leads
          ? 'Writes pause briefly. No acknowledged data is lost.'
          : 'The other nodes have all the data. This node’s ID and data directory cannot be reused.'}
      </p>
    </Ask>
  );
}
