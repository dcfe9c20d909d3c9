// Error groups of one service or of all, with the details of the selected one.
import { useEffect, useRef, useState } from 'preact/hooks';
import {
  deleteError,
  getError,
  listErrors,
  setErrorStatus,
  type ErrorGroup,
  type ErrorStatus,
} from '../api/errors.ts';
import type { EntityFilter } from '../api/events.ts';
import { messageOf } from '../api/http.ts';
import { can } from '../api/session.ts';
import { displayName } from '../lib/entity.ts';
import { ago, fullTime } from '../lib/timespec.ts';
import { fmt, plural, whole } from '../lib/units.ts';
import { entityHref } from '../state/entity_links.ts';
import { keepsHere } from '../state/filter.ts';
import { usePoll } from '../state/live.ts';
import { now, range, refreshMs } from '../state/time.ts';
import { toast } from '../state/toast.ts';
import { environment, href, param, setParams } from '../state/url.ts';
import { Ask } from './ask.tsx';
import { Empty, Panel } from './empty.tsx';
import { Seg } from './seg.tsx';
import { Spark } from './spark.tsx';

const STATUSES: readonly { id: ErrorStatus; word: string; action: string }[] = [
  { id: 'unresolved', word: 'Unresolved', action: 'Reopen' },
  { id: 'resolved', word: 'Resolved', action: 'Resolve' },
  { id: 'ignored', word: 'Ignored', action: 'Ignore' },
];
const LOG_CONTEXT_MS = 60_000;

/** Without an entity, it lists the groups of the selected environment. */
export default function Errors({ entity }: { entity?: EntityFilter }) {
  const filter = { environment: environment.value || undefined, ...entity },
    status = STATUSES.find(({ id }) => id === param('status'))?.id ?? 'unresolved',
    selected = param('group'),
    [edits, setEdits] = useState(0),
    loaded = usePoll(
      (signal) => listErrors(filter, range.value, signal),
      refreshMs.value || 1e9,
      true,
      [filter.name, filter.namespace, filter.environment, param('t'), edits],
    ).value,
    groups = (loaded.data?.groups ?? []).filter(
      (g) => entity || keepsHere({ service: g.entity.name }),
    ),
    withStatus = (id: ErrorStatus) => groups.filter((g) => g.status === id),
    shown = withStatus(status);
  return (
    <>
      {selected && (
        <Details key={selected} id={selected} edits={edits} onEdit={() => setEdits((n) => n + 1)} />
      )}
      <section class="panel oh error-groups" aria-label="Error groups">
        <header>
          <Seg
            label="Status"
            value={status}
            options={STATUSES.map(
              ({ id, word }) =>
                [id, loaded.data ? `${word} ${withStatus(id).length}` : word] as const,
            )}
            onPick={(id) => setParams({ status: id === 'unresolved' ? undefined : id })}
          />
          <span class="r faint" role="status">
            {loaded.data &&
              `${plural(
                shown.reduce((sum, g) => sum + g.count, 0),
                'exception',
              )} in ${plural(shown.length, 'group')}`}
          </span>
        </header>
        <Panel l={loaded} what="the errors" rows={6}>
          {({ ungrouped, truncated }) => (
            <>
              {ungrouped > 0 && (
                <p class="stale-note">
                  The limit of error groups was reached, which left {plural(ungrouped, 'exception')}{' '}
                  ungrouped. Raise events.service_error_groups_max or events.error_groups_max.
                </p>
              )}
              {truncated && (
                <p class="stale-note">
                  Only the most frequent groups are shown. Open a service to see all of its groups.
                </p>
              )}
              {shown.length ? (
                <Table groups={shown} withService={entity?.environment === undefined} />
              ) : (
                <Empty icon="check" title={`No ${status} exceptions in this time range`}>
                  Exceptions on spans and stack traces in logs appear here.
                </Empty>
              )}
            </>
          )}
        </Panel>
      </section>
    </>
  );
}

function Badge({ group }: { group: ErrorGroup }) {
  const { fromMs } = range.value;
  if (group.status !== 'unresolved') return <span class="chip">{group.status}</span>;
  if (group.returned_ms > fromMs) return <span class="chip">returned</span>;
  return group.first_seen_ms > fromMs ? <span class="chip">new</span> : null;
}

const Table = ({ groups, withService }: { groups: ErrorGroup[]; withService: boolean }) => (
  <table class="tbl fixed">
    <thead>
      <tr>
        <th scope="col">Exception</th>
        {withService && (
          <th scope="col" class="wide-column only-l">
            Service
          </th>
        )}
        <th scope="col" class="wide-column only-l">
          Trend
        </th>
        <th scope="col" class="num">
          Count
        </th>
        <th scope="col" class="num only-l">
          First version
        </th>
        <th scope="col" class="num only-l">
          First seen
        </th>
        <th scope="col" class="num only-l">
          Last seen
        </th>
      </tr>
    </thead>
    <tbody>
      {groups.map((g) => (
        <tr key={g.id}>
          <td>
            <span class="error-name">
              <button
                type="button"
                class="link mono cut"
                onClick={() => setParams({ group: g.id })}
              >
                {g.type}
              </button>
              <Badge group={g} />
              <span class="faint small cut only-l">{g.location}</span>
            </span>
            <span class="faint small cut blk">{g.message}</span>
          </td>
          {withService && (
            <td class="only-l">
              <a class="link cut blk" href={entityHref(g.entity, { tab: 'errors' })}>
                {displayName(g.entity)}
              </a>
            </td>
          )}
          <td class="only-l">
            <Spark v={g.trend} w={160} h={24} c="s1" />
          </td>
          <td class="num" title={whole(g.count)}>
            {fmt(g.count, 'count')}
          </td>
          <td class="num only-l">
            <span class="cut blk">{g.versions[0]}</span>
          </td>
          <td class="num faint only-l" title={fullTime(g.first_seen_ms)}>
            {ago(g.first_seen_ms, now.value)}
          </td>
          <td class="num faint only-l" title={fullTime(g.last_seen_ms)}>
            {ago(g.last_seen_ms, now.value)}
          </td>
        </tr>
      ))}
    </tbody>
  </table>
);

function Details({ id, edits, onEdit }: { id: string; edits: number; onEdit: () => void }) {
  const loaded = usePoll(
      (signal) => getError(id, range.value, signal),
      refreshMs.value || 1e9,
      true,
      [param('t'), edits],
    ).value,
    [deleting, setDeleting] = useState(false),
    box = useRef<HTMLElement>(null);
  useEffect(() => box.current?.focus(), []);
  const change = (status: ErrorStatus) =>
    setErrorStatus(id, status).then(onEdit, (e: unknown) =>
      toast({ kind: 'error', text: 'Could not change the status.', detail: messageOf(e) }),
    );
  return (
    <section class="panel error-details" aria-label="Selected error group" tabIndex={-1} ref={box}>
      <header>
        <h2 class="mono cut">{loaded.data?.type ?? 'Exception'}</h2>
        {loaded.data && <Badge group={loaded.data} />}
        <span class="r">
          <button type="button" class="ctl sm" onClick={() => setParams({ group: undefined })}>
            Close
          </button>
        </span>
      </header>
      <Panel l={loaded} what="this error group">
        {(g) => (
          <div class="error-body">
            <p class="break">{g.message}</p>
            <p class="faint break">
              {plural(g.count, 'occurrence')} in {displayName(g.entity)} in this time range. First
              seen {fullTime(g.first_seen_ms)}, last seen {fullTime(g.last_seen_ms)}.
              {g.versions.length > 0 && ` Versions: ${g.versions.join(', ')}.`}
            </p>
            <Spark v={g.trend} w={600} h={40} c="s1" fluid />
            <div class="prow">
              {g.trace_id && (
                <a class="ctl sm" href={href(`/traces/${g.trace_id}`, { sel: g.span_id })}>
                  Open trace
                </a>
              )}
              <a
                class="ctl sm"
                href={entityHref(g.entity, {
                  tab: 'logs',
                  t: `${g.last_seen_ms - LOG_CONTEXT_MS}..${g.last_seen_ms + LOG_CONTEXT_MS}`,
                })}
              >
                Open logs
              </a>
              {can('errors.write') &&
                STATUSES.filter((s) => s.id !== g.status).map((s) => (
                  <button key={s.id} type="button" class="ctl sm" onClick={() => change(s.id)}>
                    {s.action}
                  </button>
                ))}
              {can('errors.write') && (
                <button type="button" class="ctl sm" onClick={() => setDeleting(true)}>
                  Delete
                </button>
              )}
            </div>
            {g.stacktrace && <pre class="code">{g.stacktrace}</pre>}
            {!g.stacktrace && !g.message && (
              <p class="small dim">
                No example is stored. Log deletion and retention clear it until the next occurrence.
              </p>
            )}
          </div>
        )}
      </Panel>
      {deleting && (
        <Ask
          title="Delete this error group?"
          verb="Delete group"
          danger
          onClose={() => setDeleting(false)}
          run={async () => {
            await deleteError(id);
            setParams({ group: undefined }, true);
            onEdit();
          }}
        >
          <p class="dim">
            Its example message and stack trace are deleted. Logs and spans are kept. The group
            reappears if the exception occurs again.
          </p>
        </Ask>
      )}
    </section>
  );
}
