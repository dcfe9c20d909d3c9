// One chart of an entity: a query over the range, drawn as its lines.
import { ApiError } from '../../api/http.ts';
import { queryRange } from '../../api/prom.ts';
import { Chart } from '../../draw/chart.tsx';
import { lasted } from '../../lib/timespec.ts';
import { fmt, type Unit } from '../../lib/units.ts';
import { label } from '../../lib/series.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useRange } from '../../state/query.ts';
import { now, range, setAbsolute, setRange } from '../../state/time.ts';
import { href, page } from '../../state/url.ts';
import { windowSeconds } from './queries.ts';

const HEIGHT = 168,
  LEAST_PART_MS = 5000,
  /** An older value is not reported as the latest. */
  LATEST_STEPS = 5,
  /** Over long ranges, the latest value is an average of hours. */
  LABELED_WINDOW_S = 300,
  OVER_LIMITS = 422,
  APPROXIMATE = 'Approximate: this time range exceeds the query limits for precise values.';

/** Each further query covers the time before the first sample so far, or replaces a query that exceeds the limits. */
const withHistory =
  ([next, ...rest]: readonly string[]): typeof queryRange =>
  async (query, fromMs, toMs, stepMs, signal) => {
    const older = (untilMs: number) => withHistory(rest)(next!, fromMs, untilMs, stepMs, signal),
      reply = await queryRange(query, fromMs, toMs, stepMs, signal).catch((e: unknown) => {
        if (!next || !(e instanceof ApiError) || e.status !== OVER_LIMITS) throw e;
      });
    if (!reply) return { ...(await older(toMs)), notes: [APPROXIMATE] };
    const series = reply.data.result,
      untilMs = Math.min(
        toMs,
        ...series.map((s) => (s.values?.[0]?.[0] ?? Infinity) * 1000 - stepMs),
      );
    if (!next || untilMs < fromMs) return reply;
    const before = await older(untilMs);
    for (const old of before.data.result) {
      const same = series.find((s) => JSON.stringify(s.metric) === JSON.stringify(old.metric));
      if (same) same.values = [...(old.values ?? []), ...(same.values ?? [])];
      else series.push(old);
    }
    return { ...reply, notes: [...reply.notes, ...before.notes] };
  };

export function TrendChart({
  title,
  unit,
  queries: [query = '', ...older],
  alarmQuery,
  alarm,
  name,
  colours,
  references,
}: {
  title: string;
  unit: Unit;
  /** The preferred query, then those for older data. */
  queries: readonly string[];
  /** The query with a window that does not depend on the time range. */
  alarmQuery: string;
  /** The address of the alarm form; by default for the query. */
  alarm?: string;
  /** What its lines are called by; the title when it has one. */
  name?: string;
  colours: readonly number[];
  /** The colours of dashed reference lines, by name. */
  references?: ReadonlyMap<string, number>;
}) {
  const [box, width] = useWidth<HTMLDivElement>(),
    { l, again } = useRange(query, width || 400, 0, withHistory(older)),
    d = l.data,
    windowS = windowSeconds(range.value.toMs - range.value.fromMs),
    names = (d?.m.series ?? []).map((s) => {
      const value = name ? label(s.labels, name) : '';
      return value && name === 'quantile'
        ? `p${Number((Number(value) * 100).toFixed(1))}`
        : value || title;
    }),
    lineColours = names.map((n, i) => references?.get(n) ?? colours[i % colours.length]!);
  const latest = (i: number): string =>
    fmt(d?.m.series[i]?.values.slice(-LATEST_STEPS).findLast(Number.isFinite) ?? null, unit);
  const zoom = (fromMs: number, toMs: number): void => {
    if (toMs - fromMs >= LEAST_PART_MS) setAbsolute(fromMs, Math.min(toMs, now.value));
  };
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="r">
          <a
            class="ctl sm ghost icon"
            href={alarm ?? href('/alarms/new', { q: alarmQuery, t: undefined })}
            aria-label={`Alarm on ${title}`}
            title="Create an alarm"
          >
            <Ico n="alarms" s />
          </a>
          <a
            class="ctl sm ghost icon"
            href={href('/metrics', { q: query })}
            aria-label={`Open ${title} in Metrics`}
            title="Open in Metrics"
          >
            <Ico n="metrics" s />
          </a>
        </span>
      </header>
      <div class="trend-l" title="Latest value">
        {windowS > LABELED_WINDOW_S && query.includes(`[${windowS}s]`) && (
          <span class="faint">last {lasted(windowS * 1000)}</span>
        )}
        {names.map((n, i) => (
          <span key={n} class={references?.has(n) ? 'reference' : undefined}>
            {(names.length > 1 || references?.has(n)) && (
              <>
                <span class={`sw s${lineColours[i]}`} /> {n}{' '}
              </>
            )}
            <b>{latest(i)}</b>
          </span>
        ))}
      </div>
      <div ref={box} class="trend-c">
        {!d && l.error ? (
          <Fault l={l} what="the values" again={again} />
        ) : !d ? (
          <Waiting rows={4} what="the values" sinceMs={l.sinceMs} />
        ) : !d.m.series.some((s) => s.values.some((v) => v != null && Number.isFinite(v))) ? (
          <Empty icon="clock" title="No data in this time range" />
        ) : (
          <Chart
            m={d.m}
            names={names}
            colours={lineColours}
            looks={
              references &&
              names.map((n) =>
                references.has(n) ? { dashed: true, draw: 'lines' } : { draw: 'area' },
              )
            }
            unit={unit}
            fromMs={d.fromMs}
            toMs={d.toMs}
            height={HEIGHT}
            draw={d.m.series.length === 1 ? 'area' : 'lines'}

            chosen={-1}
            onChoose={() => undefined}
            queries={[{ query: alarmQuery }]}
            onZoom={zoom}
            onBack={() => page.value?.range && setRange(page.value.range)}
            title={title}
          />
        )}
      </div>
      {d?.m.notes?.includes(APPROXIMATE) && <p class="note">{APPROXIMATE}</p>}
    </section>
  );
}
