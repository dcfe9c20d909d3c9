// The host of a span while it ran, when its metrics are here: was it the machine?
import { getEntity } from '../../api/entities.ts';
import { queryGrid } from '../../api/grid.ts';
import { HOST_CHARTS, SHAPE } from '../../lib/host_shape.ts';
import { ofHost } from '../../lib/hosts.ts';
import { fmt } from '../../lib/units.ts';
import { Spark } from '../../parts/spark.tsx';
import { UnusualButton } from '../../parts/unusual_button.tsx';
import { ALARM_WINDOW_S } from '../../state/chart_actions.ts';
import { useAsk } from '../../state/live.ts';
import { toHost } from '../../state/url.ts';

const AROUND_MS = 300_000,
  STEP_MS = 10_000,
  SHOWN = ['cpu', 'memory', 'disk_busy', 'connections'],
  WIDTH = 150,
  HEIGHT = 26;
const CHARTS = HOST_CHARTS.filter((c) => SHOWN.includes(c.id));

interface Curve {
  id: string;
  values: readonly (number | null)[];
}

export function HostMoment({ host, atMs }: { host: string; atMs: number }) {
  const fromMs = Math.floor((atMs - AROUND_MS) / STEP_MS) * STEP_MS,
    toMs = fromMs + 2 * AROUND_MS,
    entity = useAsk((s) => getEntity({ type: 'host', name: host }, s), [host], host).value.data,
    matcher = entity ? ofHost(entity) : '',
    queryOf = (id: string, window: string): string =>
      SHAPE[id]!.stored!.replaceAll('%h', matcher).replaceAll('%w', window),
    curves = useAsk(
      !matcher
        ? null
        : (s) =>
            Promise.all(
              CHARTS.map(async ({ id }): Promise<Curve> => {
                const grid = await queryGrid(
                  queryOf(id, '2m'),
                  { fromMs, toMs, stepMs: STEP_MS },
                  s,
                );
                return { id, values: grid.series[0]?.values ?? [] };
              }),
            ),
      [matcher, fromMs],
    ).value.data,
    known = (curves ?? []).filter((c) => c.values.some((v) => v != null));
  if (!known.length) return null;
  return (
    <>
      <h3>
        <a class="link" href={toHost(host, atMs, `${fromMs}..${toMs}`)}>
          {host}
        </a>{' '}
        around this time
      </h3>
      <div class="hm">
        {known.map(({ id, values }) => {
          const { unit, share } = CHARTS.find((c) => c.id === id)!,
            then =
              values[Math.round((atMs - fromMs) / STEP_MS)] ?? values.findLast((v) => v != null);
          return (
            <div key={id}>
              <span class="hm-t">
                <span class="faint">{SHAPE[id]!.title}</span>
                <b>{then == null ? '–' : fmt(then, unit)}</b>
              </span>
              <span class="hm-c">
                <Spark
                  v={values}
                  w={WIDTH}
                  h={HEIGHT}
                  c={'s' + SHAPE[id]!.colour}
                  max={share ? 1 : undefined}
                  fluid
                />
                <UnusualButton
                  title={`${SHAPE[id]!.title} of ${host}`}
                  unit={unit}
                  queries={[{ query: queryOf(id, `${ALARM_WINDOW_S}s`) }]}
                />
              </span>
            </div>
          );
        })}
      </div>
    </>
  );
}
