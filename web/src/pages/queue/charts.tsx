// Throughput and consumer lag of one topic.
import { Chart } from '../../draw/chart.tsx';
import { label } from '../../lib/series.ts';
import type { Unit } from '../../lib/units.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useRange } from '../../state/query.ts';
import { now, setAbsolute, setRange } from '../../state/time.ts';
import { href, page } from '../../state/url.ts';
import { lagQuery, throughputQuery } from './operations.ts';

export const TopicCharts = ({ topic }: { topic: string }) => (
  <>
    <TopicChart title="Consumer lag" unit="count" query={lagQuery(topic)} />
    <TopicChart title="Throughput" unit="per_s" query={throughputQuery(topic)} />
  </>
);

function TopicChart({ title, unit, query }: { title: string; unit: Unit; query: string }) {
  const [box, width] = useWidth<HTMLDivElement>(),
    { l, again } = useRange(query, width || 400),
    d = l.data;
  const zoom = (fromMs: number, toMs: number): void =>
    setAbsolute(fromMs, Math.min(toMs, now.value));
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="r">
          <a class="link small" href={href('/alarms/new', { q: query, t: undefined })}>
            Alarm on this
          </a>
        </span>
      </header>
      <div ref={box} class="pbox">
        {!d && l.error ? (
          <Fault l={l} what="the values" again={again} />
        ) : !d ? (
          <Waiting rows={4} what="the values" sinceMs={l.sinceMs} />
        ) : !d.m.series.length ? (
          <Empty icon="clock" title="No samples in this time range" />
        ) : (
          <Chart
            m={d.m}
            names={d.m.series.map((s) => label(s.labels, 'consumergroup') || title)}
            colours={d.m.series.map((_, i) => (i % 6) + 1)}
            unit={unit}
            fromMs={d.fromMs}
            toMs={d.toMs}
            height={140}
            draw="lines"
            chosen={-1}
            onChoose={() => undefined}
            queries={[{ query }]}
            onZoom={zoom}
            onBack={() => page.value?.range && setRange(page.value.range)}
            title={title}
          />
        )}
      </div>
    </section>
  );
}
