// One chart of a service: a query over the range, drawn as its lines.
import { ApiError } from '../../api/http.ts';
import { queryRange } from '../../api/prom.ts';
import { Chart } from '../../draw/chart.tsx';
import type { Marker } from '../../draw/paint.ts';
import type { Unit } from '../../lib/units.ts';
import { label } from '../../lib/series.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useRange } from '../../state/query.ts';
import { now, setAbsolute, setRange } from '../../state/time.ts';
import { href, page } from '../../state/url.ts';

const HEIGHT = 168,
  LEAST_PART_MS = 5000,
  OVER_LIMITS = 422,
  APPROXIMATE = 'Approximate: this time range exceeds the query limits for precise values.';

const withFallback =
  (coarse: string): typeof queryRange =>
  async (query, ...rest) => {
    try {
      return await queryRange(query, ...rest);
    } catch (e) {
      if (!coarse || !(e instanceof ApiError) || e.status !== OVER_LIMITS) throw e;
      return { ...(await queryRange(coarse, ...rest)), notes: [APPROXIMATE] };
    }
  };

export function TrendChart({
  title,
  unit,
  query,
  coarse = '',
  name,
  colours,
  high,
  markers,
}: {
  title: string;
  unit: Unit;
  query: string;
  /** A less precise query, for the times at which `query` has no data and for ranges that are too large for it. */
  coarse?: string;
  /** What its lines are called by; the title when it has one. */
  name?: string;
  colours: readonly number[];
  high?: number;
  markers?: readonly Marker[];
}) {
  const [box, width] = useWidth<HTMLDivElement>(),
    charted = coarse ? `${query} or ${coarse}` : query,
    { l, again } = useRange(charted, width || 400, 0, withFallback(coarse)),
    d = l.data,
    names = (d?.m.series ?? []).map((s) => {
      const value = name ? label(s.labels, name) : '';
      return value && name === 'quantile'
        ? `p${Number((Number(value) * 100).toFixed(1))}`
        : value || title;
    });
  const zoom = (fromMs: number, toMs: number): void => {
    if (toMs - fromMs >= LEAST_PART_MS) setAbsolute(fromMs, Math.min(toMs, now.value));
  };
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="r">
          <a class="link small" href={href('/alarms/new', { q: query, t: undefined })}>
            Alarm on this
          </a>
          <a class="link small" href={href('/metrics', { q: charted })}>
            Open in Metrics
          </a>
        </span>
      </header>
      <div ref={box} class="trend-c">
        {!d && l.error ? (
          <Fault l={l} what="the values" again={again} />
        ) : !d ? (
          <Waiting rows={4} what="the values" sinceMs={l.sinceMs} />
        ) : !d.m.series.some((s) => s.values.some((v) => v != null && Number.isFinite(v))) ? (
          <Empty icon="clock" title="No spans in this time range" />
        ) : (
          <Chart
            m={d.m}
            names={names}
            colours={d.m.series.map((_, i) => colours[i % colours.length]!)}
            unit={unit}
            fromMs={d.fromMs}
            toMs={d.toMs}
            height={HEIGHT}
            draw={d.m.series.length === 1 ? 'area' : 'lines'}
            high={high}
            markers={markers}
            chosen={-1}
            onChoose={() => undefined}
            brush={null}
            onBrush={(b) => b && zoom(b.fromMs, b.toMs)}
            onZoom={zoom}
            onBack={() => page.value?.range && setRange(page.value.range)}
            title={title}
          />
        )}
      </div>
      {d?.m.notes?.includes(APPROXIMATE) && <p class="note">{APPROXIMATE}</p>}
      {names.length > 1 && (
        <span class="small dim trend-l">
          {names.map((n, i) => (
            <span key={n}>
              <span class={`sw s${colours[i % colours.length]}`} /> {n}
            </span>
          ))}
        </span>
      )}
    </section>
  );
}
