// Anomaly monitors: a query whose usual range is learned. What they find is stored, for charts and alarms.
import { useState } from 'preact/hooks';
import { deleteMonitor, listMonitors, type Monitor } from '../../api/definitions.ts';
import { can, isDenied } from '../../api/session.ts';
import { Ask } from '../../parts/ask.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Painted } from '../../parts/promql_field.tsx';
import { lasted } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Glyph } from '../../parts/state.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { usePoll } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { href, param } from '../../state/url.ts';
import { AnomalyBacktest, TrainingNote } from './anomaly_backtest.tsx';
import { AnomalyFields, useAnomalyEditor } from './anomaly_fields.tsx';
import { anomalyCondition, newMonitor } from './anomaly_settings.ts';
import { withoutUnusedExports } from './chart_export.ts';
import { MonitorChart, queryOfMonitor } from './monitor_chart.tsx';
import { pageOf } from './value_chart.tsx';

const REFRESH_MS = 5000;

export function Monitors() {
  const [turn, setTurn] = useState(0),
    [gone, setGone] = useState<Monitor | null>(null),
    [open, setOpen] = useState(param('sel')),
    [making, setMaking] = useState(param('new') === 'monitor'),
    l = usePoll(listMonitors, REFRESH_MS, true, [turn]).value,
    may = can('alarms.write'),
    again = (): void => setTurn((n) => n + 1);
  return (
    <>
      <section class="panel oh" aria-labelledby="an">
        <header>
          <h2 id="an">Anomaly monitors</h2>
          <span class="sub">
            learn the expected range of a query and fire when a series leaves it
          </span>
          <span class="r">
            {may && (
              <button type="button" class="ctl sm" onClick={() => setMaking(true)}>
                <Ico n="add" s />
                New monitor
              </button>
            )}
          </span>
        </header>
        {!l.data ? (
          l.error ? (
            <Fault l={l} what="the anomaly monitors" again={again} />
          ) : (
            <Waiting rows={3} what="the monitors" sinceMs={l.sinceMs} />
          )
        ) : !l.data.length ? (
          <Empty icon="metrics" title="No monitors yet">
            Useful for metrics without a fixed threshold, such as hourly request rates or queue
            sizes.
          </Empty>
        ) : (
          <table class="tbl fixed defs">
            <thead>
              <tr>
                <th scope="col">Monitor</th>
                <th scope="col" class="only-l dx">
                  Query
                </th>
                <th scope="col" class="d2">
                  Status
                </th>
                <th scope="col" class="d3">
                  <span class="vh">Actions</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {l.data.map((m) => {
                const id = m.id ?? m.name;
                return (
                  <>
                    <tr key={id}>
                      <td>
                        <button
                          type="button"
                          class="row-b"
                          aria-expanded={open === id}
                          onClick={() => setOpen(open === id ? '' : id)}
                        >
                          <span class="name cut">{m.name}</span>
                        </button>
                      </td>
                      <td class="only-l">
                        <code class="ed mono expr-t cut blk" title={m.query}>
                          <Painted text={m.query} />
                        </code>
                      </td>
                      <td class="dim cut">
                        <StatusOf m={m} />
                      </td>
                      <td class="num acts">
                        {may && (
                          <button
                            type="button"
                            class="ctl sm ghost icon"
                            aria-label={`Delete ${m.name}`}
                            onClick={() => setGone(m)}
                          >
                            <Ico n="trash" s />
                          </button>
                        )}
                      </td>
                    </tr>
                    {open === id && (
                      <tr class="rule-d" key={id + 'd'}>
                        <td colSpan={4}>
                          <MonitorChart monitor={m} />
                          <TrainingNote error={m.status?.training_error} />
                          <p class="small dim">Anomaly: {anomalyCondition(m)}</p>
                          <div class="prow">
                            <Links m={m} />
                            <ResourceSource kind="anomaly_monitor" name={m.id ?? m.name} />
                          </div>
                        </td>
                      </tr>
                    )}
                  </>
                );
              })}
            </tbody>
          </table>
        )}
      </section>
      {making && (
        <NewMonitor
          onClose={() => {
            setMaking(false);
            again();
          }}
        />
      )}
      {gone && (
        <Ask
          title={`Delete “${gone.name}”?`}
          verb="Delete monitor"
          danger
          onClose={() => setGone(null)}
          run={async () => {
            await withoutUnusedExports(() => deleteMonitor(gone.id ?? gone.name));
            toast({ kind: 'ok', text: `Monitor “${gone.name}” deleted` });
            again();
          }}
        >
          <p class="dim">
            The trained model{gone.alarm ? ' and the alarm are' : ' is'} deleted. Stored bands and
            scores are kept.
          </p>
        </Ask>
      )}
    </>
  );
}

function NewMonitor({ onClose }: { onClose: () => void }) {
  const editor = useAnomalyEditor(newMonitor(param('name'), { query: param('q') })),
    form = useForm();
  const create = async (): Promise<void> => {
    toast({ kind: 'ok', text: `Monitor “${(await editor.save()).name}” created` });
  };
  return (
    <FormFields value={form.fields}>
      <Ask
        title="New anomaly monitor"
        verb="Create monitor"
        ready={!editor.missing && !form.wrong}
        onClose={onClose}
        run={create}
      >
        <AnomalyFields editor={editor} />
        <AnomalyBacktest monitor={editor.m} />
      </Ask>
    </FormFields>
  );
}

function Links({ m }: { m: Monitor }) {
  const page = pageOf(queryOfMonitor(m));
  return (
    <>
      <a class="ctl sm" href={page.to}>
        <Ico n="metrics" s />
        Open in {page.name}
      </a>
      {m.alarm ? (
        <>
          <a class="ctl sm" href={href('/alarms', { q: m.name })}>
            Show alarms
          </a>
          <a class="ctl sm" href={href(`/alarms/definitions/${encodeURIComponent(m.id!)}`)}>
            {isDenied('alarms.write') ? 'Definition' : 'Edit'}
          </a>
        </>
      ) : (
        <a class="ctl sm" href={href('/alarms/new', { monitor: m.id })}>
          Alert when unusual
        </a>
      )}
    </>
  );
}

function StatusOf({ m }: { m: Monitor }) {
  const s = m.status;
  if (m.enabled === false) return <span class="faint">paused</span>;
  if (!s || s.health === 'unknown') return <span class="faint">not evaluated yet</span>;
  if (s.health === 'err')
    return (
      <span class="st c-warn" title={s.last_error}>
        <Glyph s="undet" />
        <span class="cut">{s.last_error}</span>
      </span>
    );
  return (
    <span class="st">
      <Glyph s={s.strong ? 'alarm' : s.weak || s.warming_up || !s.series_count ? 'undet' : 'ok'} />
      <span class="cut">
        {s.strong || s.weak
          ? `${s.strong + s.weak} of ${plural(s.series_count, 'series', 'series')} anomalous`
          : plural(s.series_count, 'series', 'series')}
        {s.warming_up ? `, ${s.warming_up} still learning` : ''}
        {s.soonest_s != null ? `, reaches the threshold in ${lasted(s.soonest_s * 1000)}` : ''}
      </span>
    </span>
  );
}
