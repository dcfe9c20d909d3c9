// An open line: the whole text, its fields to filter by, and the ways to its trace, its host and the lines around it.
import { useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import { findLines, patternsOf } from '../../api/logs.ts';
import {
  fieldsIn,
  hostOf,
  inert,
  isOf,
  levelGroup,
  levelOf,
  lineObject,
  serviceOf,
  sameLine,
  traceOf,
  type LogRow,
  type TextField,
} from '../../lib/logs/line.ts';
import { hidden } from '../../lib/logs/logql.ts';
import { clock, fullTime } from '../../lib/timespec.ts';
import { Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { LineText, Marked, timeOf } from '../../parts/line_text.tsx';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { copy, toast } from '../../state/toast.ts';
import { serviceHref } from '../../state/entity_links.ts';
import { href, toHost } from '../../state/url.ts';
import { filterBy, places, searchLogql } from './query.ts';

const AROUND = 20,
  HOST_MS = 300_000,
  DAY_NS = 86_400_000_000_000n;

/** All that is known of a line, each name once. What one parser says of a line that another one read is left out. */
function fieldsOf(r: LogRow): TextField[] {
  const seen = new Set<string>(),
    failed = (name: string): boolean => name.startsWith('__error'),
    read = Object.keys(r.read).some((name) => !failed(name)),
    named = [r.read, r.sent, r.stream].flatMap((labels) =>
      Object.entries(labels).map(([name, value]) => ({ name, value })),
    );
  const stackTrace = (f: TextField): number => Number(/stack_?trace$/i.test(f.name));
  return [...fieldsIn(r.text), ...named]
    .filter((f) => !(read && failed(f.name)) && !seen.has(f.name) && seen.add(f.name))
    .sort((a, b) => stackTrace(b) - stackTrace(a));
}

/** Everything that its source logs. */
const sourceOf = (r: LogRow): string =>
  `{${Object.entries(r.stream)
    .map(([k, v]) => `${k}=${JSON.stringify(v)}`)
    .join(', ')}}`;

/** Searches for its pattern: the picture then tells how often it was logged when. */
async function showAlike(r: LogRow): Promise<void> {
  const source = sourceOf(r),
    time = range.peek();
  try {
    const { patterns } = await patternsOf(source, time, time.toMs - time.fromMs),
      pattern = patterns.find((p) => isOf(p.text, r.text));
    searchLogql(`${source} |> ${JSON.stringify(pattern?.text ?? r.text)}`);
  } catch (e) {
    toast({ kind: 'error', text: 'Could not find the pattern of this line', detail: messageOf(e) });
  }
}

const FILTERED_MOST = 200;

function Field({ f: { name, value, list }, marks }: { f: TextField; marks: readonly string[] }) {
  const filters =
    value.length <= FILTERED_MOST && !list && !hidden(name, places.value ?? new Map());
  return (
    <div>
      <dt class="mono">{inert(name)}</dt>
      <dd class="mono">
        <span class="v">
          <Marked text={inert(value)} marks={marks} />
        </span>
        {filters && (
          <span class="lg-b">
            {(['Include', 'Exclude'] as const).map((word) => {
              const says = `${word} ${inert(`${name}=${value}`)}`;
              return (
                <button
                  key={word}
                  type="button"
                  class="ctl sm ghost"
                  aria-label={says}
                  title={says}
                  onClick={() => filterBy(name, value, word === 'Exclude')}
                >
                  <Ico n={word === 'Include' ? 'filter' : 'x'} s />
                </button>
              );
            })}
          </span>
        )}
      </dd>
    </div>
  );
}

export function Detail({
  r,
  marks,
  nearMs,
}: {
  r: LogRow;
  marks: readonly string[];
  nearMs: number;
}) {
  const [around, setAround] = useState(false),
    trace = traceOf(r),
    host = hostOf(r),
    service = serviceOf(r);
  return (
    <div class="lg-d">
      <div class="lg-a">
        <span class="faint small">{fullTime(r.timeMs)}</span>
        {trace && (
          <a class="ctl sm primary" href={href('/traces/' + trace)}>
            <Ico n="traces" s />
            Open trace
          </a>
        )}
        {host && (
          <a
            class="ctl sm"
            href={toHost(host, r.timeMs, `${r.timeMs - HOST_MS}..${r.timeMs + HOST_MS}`)}
          >
            <Ico n="hosts" s />
            Host at {clock(r.timeMs, r.timeMs, true)}
          </a>
        )}
        {service && service !== 'unknown_service' && (
          <a class="ctl sm" href={serviceHref(service, { ...r.stream, ...r.sent })}>
            <Ico n="services" s />
            Service
          </a>
        )}
        <button
          type="button"
          class="ctl sm"
          aria-expanded={around}
          onClick={() => setAround(!around)}
        >
          <Ico n="logs" s />
          Show context
        </button>
        <button
          type="button"
          class="ctl sm"
          title="Show when and how often this pattern was logged"
          onClick={() => void showAlike(r)}
        >
          <Ico n="filter" s />
          Similar lines
        </button>
        <button
          type="button"
          class="ctl sm"
          onClick={() => copy(JSON.stringify(lineObject(r), null, 2), 'Log line')}
        >
          <Ico n="copy" s />
          Copy JSON
        </button>
      </div>
      <div class="lg-f">
        <pre class="mono">
          <Marked text={inert(r.text)} marks={marks} />
        </pre>
        <dl>
          {fieldsOf(r).map((f) => (
            <Field key={f.name} f={f} marks={marks} />
          ))}
        </dl>
      </div>
      {around && <Around r={r} nearMs={nearMs} />}
    </div>
  );
}

/** Called once, when the line is there: it stands in the middle of those around it. */
function centre(line: HTMLElement | null): void {
  const list = line?.parentElement;
  if (list) list.scrollTop = line.offsetTop - (list.clientHeight - line.offsetHeight) / 2;
}

/** What its source logged before and after it, in the order of the list. */
function Around({ r, nearMs }: { r: LogRow; nearMs: number }) {
  const l = useAsk(
    async (s) => {
      const query = sourceOf(r),
        at = BigInt(r.timeNs),
        [before, after] = await Promise.all([
          findLines({ query, start: String(at - DAY_NS), end: r.timeNs, limit: AROUND }, s),
          findLines(
            {
              query,
              start: r.timeNs,
              end: String(at + DAY_NS),
              limit: AROUND + 1,
              oldestFirst: true,
            },
            s,
          ),
        ]);
      return [...after.rows.reverse(), ...before.rows];
    },
    [r],
  ).value;
  return (
    <div class="lg-n">
      <Panel l={l} what="the surrounding lines" rows={4}>
        {(rows) => (
          <ul aria-label="Surrounding lines, newest first">
            {rows.map((x, i) => (
              <li
                key={i}
                ref={sameLine(x, r) ? centre : undefined}
                class={`lg-r ${levelGroup(levelOf(x))}${sameLine(x, r) ? ' at' : ''}`}
              >
                <span class="lg-t mono">{timeOf(x, nearMs)}</span>
                <LineText r={x} marks={[]} />
              </li>
            ))}
          </ul>
        )}
      </Panel>
    </div>
  );
}
