// Everything that was written while the trace ran, by time. Each source of lines is a row of SOURCES.
import { useState } from 'preact/hooks';
import { logsOfTrace } from '../../api/trace_logs.ts';
import { eventsOf } from '../../api/traces.ts';
import type { Trace } from '../../lib/trace/arrange.ts';
import { eventLines, lineOfEvent, type LogLine } from '../../lib/trace/log_lines.ts';
import { inert } from '../../lib/logs/line.ts';
import { valueText } from '../../lib/trace/rows.ts';
import { fmt, plural, whole } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { useAsk } from '../../state/live.ts';
import { href } from '../../state/url.ts';

const ROWS = 500,
  ROWS_MOST = 5000,
  // Lines may come from programs whose clocks differ, and after the last span has ended.
  BEFORE_MS = 60_000,
  AFTER_MS = 600_000;

interface Lines {
  lines: LogLine[];
  /** There are others behind them. */
  more: boolean;
}
/** Of a trace that the server stores. */
const SOURCES: readonly ((t: Trace, limit: number, s: AbortSignal) => Promise<Lines>)[] = [
  async (t, limit, s) => {
    const { count, events } = await eventsOf(t.id, limit, s);
    return {
      more: count > events.length,
      lines: events.map((e) => lineOfEvent(e, e.service, e.span)),
    };
  },
  async (t, limit, s) => {
    const range = { fromMs: t.startMs - BEFORE_MS, toMs: t.startMs + t.tookMs + AFTER_MS },
      lines = await logsOfTrace(t.id, range, limit, s);
    return { more: lines.length >= limit, lines };
  },
];

async function linesOf(t: Trace, limit: number, s: AbortSignal): Promise<Lines> {
  const all = await Promise.all(SOURCES.map((ask) => ask(t, limit, s))),
    lines = all
      .flatMap((x) => x.lines)
      .sort((a, b) => Number(BigInt(a.time_ns) - BigInt(b.time_ns)));
  return { more: lines.length > limit || all.some((x) => x.more), lines: lines.slice(0, limit) };
}

export default function LogsTab({
  t,
  stored,
  colours,
  onOpen,
}: {
  t: Trace;
  stored: boolean;
  colours: ReadonlyMap<string, number>;
  onOpen: (span: number) => void;
}) {
  const [limit, setLimit] = useState(ROWS),
    [text, setText] = useState(''),
    l = useAsk(
      async (s): Promise<Lines> => {
        if (stored) return linesOf(t, limit, s);
        const lines = eventLines(t);
        return { more: lines.length > limit, lines: lines.slice(0, limit) };
      },
      [t, stored, limit],
    ).value,
    fits = (x: LogLine): boolean =>
      `${x.level} ${x.service} ${x.text} ${x.attributes.map(([k, v]) => `${k}=${valueText(v)}`).join(' ')}`
        .toLowerCase()
        .includes(text.toLowerCase());
  return (
    <div class="tt-s">
      <Panel l={l} what="the logs" rows={6}>
        {({ more, lines }) => {
          if (!lines.length)
            return (
              <Empty icon="logs" title="No logs for this trace">
                Its spans have no events, such as exceptions, and no log line has this trace_id.
              </Empty>
            );
          const shown = lines.filter(fits);
          return (
            <>
              <div class="tl-h">
                <label class="field find">
                  <Ico n="search" s />
                  <input
                    value={text}
                    placeholder="Find a line"
                    aria-label="Find a line"
                    autocomplete="off"
                    spellcheck={false}
                    onInput={(e) => setText(e.currentTarget.value)}
                  />
                </label>
                <span class="faint small" role="status">
                  {text && `${whole(shown.length)} of `}
                  {more ? 'the first ' : ''}
                  {plural(lines.length, 'line')}, from logs and span events
                </span>
                {stored && (
                  <a
                    class="link small"
                    href={href('/logs', {
                      q: lines.some((x) => x.namesTrace)
                        ? `{} |= "${t.id}"`
                        : `{} | trace_id="${t.id}"`,
                      t: `${Math.round(t.startMs - BEFORE_MS)}..${Math.round(t.startMs + t.tookMs + AFTER_MS)}`,
                      f: undefined,
                    })}
                  >
                    Open in Logs
                  </a>
                )}
              </div>
              <ul class="tl-l" aria-label="Log lines by time">
                {shown.map((x, i) => (
                  <Line key={i} x={x} t={t} colours={colours} onOpen={onOpen} />
                ))}
              </ul>
              {more && (
                <div class="more-row">
                  {limit < ROWS_MOST ? (
                    <button
                      type="button"
                      class="ctl sm"
                      onClick={() => setLimit(Math.min(ROWS_MOST, limit * 4))}
                    >
                      Show more
                    </button>
                  ) : (
                    <span class="faint small">Showing the first {whole(ROWS_MOST)}.</span>
                  )}
                </div>
              )}
            </>
          );
        }}
      </Panel>
    </div>
  );
}

function Line({
  x,
  t,
  colours,
  onOpen,
}: {
  x: LogLine;
  t: Trace;
  colours: ReadonlyMap<string, number>;
  onOpen: (span: number) => void;
}) {
  const after = Number(BigInt(x.time_ns) - BigInt(Math.floor(t.startMs * 1000)) * 1000n) / 1e6;
  return (
    <li>
      <button
        type="button"
        class={'tl-r ' + x.level}
        title="Show span"
        onClick={() => onOpen(t.spans.findIndex((s) => s.id === x.span))}
      >
        <span class="mono faint">+ {fmt(Math.max(0, after), 'milliseconds')}</span>
        <span class={'lv ' + x.level}>{x.level}</span>
        <span class="cut">
          <span class={'sw s' + (colours.get(x.service) || 8)} /> {x.service}
        </span>
        <span class="tl-t mono">
          {inert(x.text)}
          {x.attributes.map(([k, v]) => (
            <span key={k} class="faint">
              {' '}
              {inert(`${k}=${valueText(v)}`)}
            </span>
          ))}
        </span>
      </button>
    </li>
  );
}
