// The Traces tab: traces with a span of the entity.
import { listTraces, type Sort } from '../../api/traces.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Seg } from '../../parts/seg.tsx';
import { TraceTable } from '../../parts/trace_tables.tsx';
import { useAsk } from '../../state/live.ts';
import { coloursOf } from '../../state/service_colours.ts';
import { range } from '../../state/time.ts';
import { href, param, setParams } from '../../state/url.ts';
import { spanQuery, type TabProps } from './tab.ts';

const ROWS = 50;

export function Traces({ entity }: TabProps) {
  const errors = param('show') === 'errors',
    q = spanQuery(entity, errors ? ' && status = error' : ''),
    sort = (param('sort') || 'newest') as Sort,
    r = range.value,
    l = useAsk(
      (s) => listTraces({ q, range: r, sort, limit: ROWS }, s),
      [q, sort, r.fromMs, r.toMs],
      q,
    ).value;
  return (
    <>
      <div class="head">
        <Seg
          label="Trace status"
          value={errors ? 'errors' : ''}
          options={[
            ['', 'All traces'],
            ['errors', 'Errors'],
          ]}
          onPick={(show) => setParams({ show })}
        />
        <a class="ctl sm" href={href('/traces', { q: spanQuery(entity), view: 'compare' })}>
          Compare failed or slow traces
        </a>
      </div>
      <section class="panel oh" aria-labelledby="entity-traces">
        <header>
          <h2 id="entity-traces">Traces</h2>
          <span class="sub">{l.data?.more && `first ${ROWS}`}</span>
          <span class="r">
            <a class="link small" href={href('/traces', { q })}>
              Open in Traces
            </a>
          </span>
        </header>
        <Panel l={l} what="the traces" rows={8}>
          {({ traces }) =>
            traces.length ? (
              <TraceTable
                rows={traces}
                sort={sort}
                colours={coloursOf([
                  ...new Set(traces.flatMap((t) => t.services.map((s) => s.name))),
                ])}
              />
            ) : (
              <Empty icon="traces" title="No matching traces in this time range" />
            )
          }
        </Panel>
      </section>
    </>
  );
}
