// Anomaly monitors: a query whose usual range is learned. What they find is stored, for charts and alarms.
import { useState } from 'preact/hooks';
import { deleteMonitor, listMonitors, saveMonitor, type Monitor } from '../../api/definitions.ts';
import { can } from '../../api/session.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Painted } from '../../parts/promql_field.tsx';
import { lasted } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Chip, Glyph } from '../../parts/state.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { go, href, param } from '../../state/url.ts';
import { anomalyDraft, AnomalyFields, AnomalyPreview, monitorOf } from './anomaly_fields.tsx';
import { quote } from '../../lib/parse/promql.ts';
import { chartUnit, QueryChart } from './value_chart.tsx';

/** The query with what was expected of it: bands are stored as metrics like any other. */
const withBands = (m: Monitor): string =>
  `(${m.query}) or {__name__=~"belfry_anomaly_(expected|lower|upper)", monitor=${quote(m.name)}}`;
const KNOWN = new Set([
  'status',
  'id',
  'name',
  'query',
  'detector',
  'tenant',
  'created_ms',
  'updated_ms',
]);
const text = (v: unknown): string => (typeof v === 'object' ? JSON.stringify(v) : String(v));

export function Monitors() {
  const [turn, setTurn] = useState(0),
    [gone, setGone] = useState<Monitor | null>(null),
    [open, setOpen] = useState(''),
    [making, setMaking] = useState(param('new') === 'monitor'),
    l = useAsk(listMonitors, [turn]).value,
    may = can('alarms.write'),
    again = (): void => setTurn((n) => n + 1);
  return (
    <>
      <section class="panel oh" aria-labelledby="an">
        <header>
          <h2 id="an">Anomaly monitors</h2>
          <span class="sub">
            learn the expected range of a query and give outliers an anomaly score that alarms can
            use
          </span>
          <span class="r">
            {may && !making && (
              <button type="button" class="ctl sm" onClick={() => setMaking(true)}>
                <Ico n="add" s />
                New monitor
              </button>
            )}
          </span>
        </header>
        {making && (
          <MonitorForm
            onDone={(made) => {
              setMaking(false);
              if (made) again();
            }}
          />
        )}
        {!l.data ? (
          l.error ? (
            <Fault l={l} what="the anomaly monitors" again={again} />
          ) : (
            <Waiting rows={3} what="the monitors" sinceMs={l.sinceMs} />
          )
        ) : !l.data.length ? (
          !making && (
            <Empty icon="metrics" title="No monitors yet">
              Useful for metrics without a fixed threshold, such as hourly request rates or queue
              sizes.
            </Empty>
          )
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
                          <QueryChart
                            query={withBands(m)}
                            limit={null}
                            unit={chartUnit(m.query)}
                            segs={[]}
                            title={m.name}
                          />
                          <div class="tags">
                            {Object.entries(m)
                              .filter(([k, v]) => !KNOWN.has(k) && v != null && v !== '')
                              .map(([k, v]) => (
                                <Chip key={k} k={k + '='} v={text(v)} title={text(v)} />
                              ))}
                          </div>
                          <div class="prow">
                            <a class="ctl sm" href={href('/metrics', { q: m.query })}>
                              <Ico n="metrics" s />
                              Open in Metrics
                            </a>
                            <button
                              type="button"
                              class="ctl sm"
                              onClick={() =>
                                go('/alarms/new', {
                                  q: `belfry_anomaly_level{monitor=${quote(m.name)}} > 0`,
                                  name: `${m.name} anomaly`,
                                })
                              }
                            >
                              <Ico n="alarms" s />
                              Alarm on anomaly score
                            </button>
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
      {gone && (
        <Ask
          title={`Delete “${gone.name}”?`}
          verb="Delete monitor"
          danger
          onClose={() => setGone(null)}
          run={async () => {
            await deleteMonitor(gone.id ?? gone.name);
            toast({ kind: 'ok', text: `Monitor “${gone.name}” deleted` });
            again();
          }}
        >
          <p class="dim">The trained model is deleted. Stored bands and scores are kept.</p>
        </Ask>
      )}
    </>
  );
}

function StatusOf({ m }: { m: Monitor }) {
  const s = m.status;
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
      <Glyph s={s.strong ? 'alarm' : s.weak ? 'undet' : 'ok'} />
      <span class="cut">
        {s.strong || s.weak
          ? `${s.strong + s.weak} of ${plural(s.series_count, 'series', 'series')} anomalous`
          : plural(s.series_count, 'series', 'series')}
        {s.soonest_s != null ? `, reaches the threshold in ${lasted(s.soonest_s * 1000)}` : ''}
      </span>
    </span>
  );
}

function MonitorForm({ onDone }: { onDone: (made: boolean) => void }) {
  const [name, setName] = useState(param('name')),
    [d, setDraft] = useState(anomalyDraft(param('q'))),
    form = useForm(),
    [busy, setBusy] = useState(false),
    [error, setError] = useState('');
  const save = (e: Event): void => {
    e.preventDefault();
    if (form.wrong) return;
    setBusy(true);
    setError('');
    saveMonitor(monitorOf(name, d)).then(
      () => {
        toast({ kind: 'ok', text: `Monitor “${name.trim()}” created` });
        onDone(true);
      },
      (x: unknown) => {
        setError(x instanceof Error ? x.message : String(x));
        setBusy(false);
      },
    );
  };
  return (
    <FormFields value={form.fields}>
      <form class="pbox inset" onSubmit={save}>
        <Fld label="Name">
          <input
            class="inp"
            value={name}
            placeholder="Orders by hour"
            onInput={(e) => setName(e.currentTarget.value)}
          />
        </Fld>
        <AnomalyFields d={d} onChange={setDraft} />
        <AnomalyPreview d={d} />
        {error && (
          <p class="stale-note bad" role="alert">
            {error}
          </p>
        )}
        <div class="prow">
          <button
            type="submit"
            class="ctl sm primary"
            disabled={busy || !name.trim() || !d.query.trim() || !!form.wrong}
            title={form.wrong || undefined}
          >
            Create monitor
          </button>
          <button type="button" class="ctl sm ghost" onClick={() => onDone(false)}>
            Cancel
          </button>
        </div>
      </form>
    </FormFields>
  );
}
