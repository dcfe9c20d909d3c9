// A monitor's response time at each location. Loaded on first use, with the chart library.
import { Chart } from '../../draw/chart.tsx';
import { inert } from '../../lib/logs/line.ts';
import { label } from '../../lib/series.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { useWidth } from '../../parts/strip.tsx';
import { useRange } from '../../state/query.ts';
import { now, setAbsolute, setRange } from '../../state/time.ts';
import { page } from '../../state/url.ts';
import { durationQuery } from './history.ts';

const COLORS = 8;
const zoom = (fromMs: number, toMs: number): void => setAbsolute(fromMs, Math.min(toMs, now.value));

export default function ResponseTimes({ monitor }: { monitor: string }) {
  const [box, width] = useWidth<HTMLDivElement>(),
    { l, again } = useRange(durationQuery(monitor), width || 400);
  return (
    <div ref={box}>
      <Panel l={l} what="the response times" again={again}>
        {({ m, fromMs, toMs }) => {
          const names = m.series.map((s) => inert(label(s.labels, 'location'))),
            colors = names.map((_, i) => (i % COLORS) + 1);
          if (!names.length) return <Empty icon="clock" title="No samples in this time range" />;
          return (
            <>
              <Chart
                m={m}
                names={names}
                colours={colors}
                unit="seconds"
                fromMs={fromMs}
                toMs={toMs}
                height={140}
                draw="lines"
                chosen={-1}
                onChoose={() => undefined}
                queries={[{ query: durationQuery(monitor) }]}
                onZoom={zoom}
                onBack={() => page.value?.range && setRange(page.value.range)}
                title="Response time"
              />
              <div class="prow small dim">
                {names.map((name, i) => (
                  <span key={name} class="st cut">
                    <span class={`sw s${colors[i]}`} />
                    {name}
                  </span>
                ))}
              </div>
            </>
          );
        }}
      </Panel>
    </div>
  );
}
