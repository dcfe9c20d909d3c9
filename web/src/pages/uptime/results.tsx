// The stored results of a monitor in the page's time range, newest first.
import { useState } from 'preact/hooks';
import { listResults, type MonitorResult } from '../../api/uptime.ts';
import { inert } from '../../lib/logs/line.ts';
import { quote } from '../../lib/parse/promql.ts';
import { clock, fullTime } from '../../lib/timespec.ts';
import { fmt } from '../../lib/units.ts';
import { Panel } from '../../parts/empty.tsx';
import { Section, Status } from '../../parts/registry.tsx';
import { Seg } from '../../parts/seg.tsx';
import { usePoll } from '../../state/live.ts';
import { range, refreshMs, serverNow } from '../../state/time.ts';
import { href, param } from '../../state/url.ts';

const SHOWN = 20,
  OUTCOMES = { success: ['ok', 'OK'], failure: ['alarm', 'Failed'] } as const;

export function Results({ id }: { id: string }) {
  const [filter, setFilter] = useState<'all' | 'failure'>('all'),
    only = filter === 'failure' ? filter : '',
    l = usePoll(
      (signal) => listResults(id, range.value, only, SHOWN, signal),
      Math.max(2000, refreshMs.value),
      false,
      [id, filter, param('t')],
    ).value,
    selector = `{monitor_id=${quote(id)}${only && `, result="${only}"`}}`;
  return (
    <Section title="Results">
      <div class="prow">
        <Seg
          label="Results to show"
          value={filter}
          options={[
            ['all', 'All'],
            ['failure', 'Failures'],
          ]}
          onPick={setFilter}
        />
        <span class="grow" />
        <a class="link small" href={href('/logs', { q: selector })}>
          Open in Logs
        </a>
      </div>
      <Panel l={l} what="the results" rows={3}>
        {({ results, truncated }) => (
          <>
            <ul class="results" aria-label="Result history">
              {results.map((result, i) => (
                <Row key={i} {...result} />
              ))}
            </ul>
            {!results.length && (
              <p class="small dim">No {only ? 'failures' : 'results'} in this time range.</p>
            )}
            {truncated && <p class="small faint">Showing the latest {SHOWN}.</p>}
          </>
        )}
      </Panel>
    </Section>
  );
}

function Row(r: MonitorResult) {
  return (
    <li>
      <b title={fullTime(r.time_ms)}>{clock(r.time_ms, serverNow(), true)}</b>
      <span class="cut grow faint">{inert(r.location ?? '')}</span>
      {r.duration_ms !== undefined && fmt(r.duration_ms, 'milliseconds')}
      <Status of={OUTCOMES[r.result]} />
      {r.reason && <p>{inert(r.reason)}</p>}
    </li>
  );
}
