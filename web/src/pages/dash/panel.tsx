// One panel: its title, what can be done with it, its four states, its content.
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { languageOf, type Language, type Panel, type PxlQuery } from '../../lib/dash/model.ts';
import { TakeAway } from '../../draw/take_away.tsx';
import { seriesSheet, type Sheet } from '../../lib/csv.ts';
import { columnsOf, onGrid, seriesOf, tableOf, type Column } from '../../lib/dash/display.ts';
import { asTable, resolvePanel } from '../../lib/dash/resolve.ts';
import { numeric, scalar, type Frame } from '../../lib/frames/frame.ts';
import { framesOf, hasRows } from '../../lib/frames/results.ts';
import { transform } from '../../lib/frames/transform.ts';
import { openLinks, wordsFor } from '../../lib/dash/looks.ts';
import { interpolate, namesIn, type Values } from '../../lib/dash/vars.ts';
import { clock, fullTime, rangeClock } from '../../lib/timespec.ts';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { Markdown } from '../../parts/markdown.tsx';
import { Pop } from '../../parts/pop.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { can } from '../../api/session.ts';
import { anomalyRequest } from '../../state/chart_actions.ts';
import { asTables } from '../../state/keyboard.ts';
import { filtersSaid } from '../../state/filter.ts';
import { now, range } from '../../state/time.ts';
import { href } from '../../state/url.ts';
import { momentOf, usePanelData, type PanelData } from './panel_data.ts';
import { LogsBody, NoVariable } from './logs_body.tsx';
import { printing } from './print.ts';
import { HeatBody, SeriesBody, TimelineBody } from './series_body.tsx';
import { anchor } from './link.ts';
import { TableBody } from './table_body.tsx';
import { ValueBody } from './value_body.tsx';

const PxlBody = later(() => import('./pxl_body.tsx'));

// Narrower panels need all of their line for the title, whose tooltip has the description, too.
const ICON_LEAST_PX = 150,
  TINY_PX = 120;

/** Where queries that are not PromQL are opened. */
const PAGES: Partial<Record<Language, { path: string; title: string; icon: string }>> = {
  traceql: { path: '/traces', title: 'Traces', icon: 'traces' },
  logql: { path: '/logs', title: 'Logs', icon: 'logs' },
};

/** The size of an element, and whether it is near the view. */
function useBox(): [{ current: HTMLDivElement | null }, { w: number; h: number }, boolean] {
  const box = useRef<HTMLDivElement>(null),
    [size, setSize] = useState({ w: 0, h: 0 }),
    [near, setNear] = useState(false);
  useEffect(() => {
    const el = box.current!,
      seen = new ResizeObserver(() =>
        setSize((s) =>
          s.w === el.clientWidth && s.h === el.clientHeight
            ? s
            : { w: el.clientWidth, h: el.clientHeight },
        ),
      );
    const view = new IntersectionObserver((e) => setNear(e.at(-1)!.isIntersecting), {
      root: document.getElementById('main'),
      rootMargin: '200px',
    });
    seen.observe(el);
    view.observe(el);
    return () => {
      seen.disconnect();
      view.disconnect();
    };
  }, []);
  return [box, size, near];
}

/** A PxL panel's query with the dashboard's variables substituted in its arguments. */
function withValues(p: Panel, values: Values, title: string): PxlQuery {
  const moment = momentOf(p, 600, title, 0, 3_600_000),
    args = Object.entries(p.pxl.args).map(([name, text]) => [
      name,
      interpolate(text, values, moment, 'csv'),
    ]);
  return { ...p.pxl, args: Object.fromEntries(args) };
}

export interface PanelActions {
  onFull?: () => void;
  full?: boolean;
  onEdit?: () => void;
  onCopy?: () => void;
  onRemove?: () => void;
  handle?: ComponentChildren;
  corner?: ComponentChildren;
  chosen?: boolean;
  /** Asked for wherever it stands: a preview. */ always?: boolean;
}

export function PanelView({
  p,
  values,
  scope,
  title,
  uid,
  actions,
}: {
  p: Panel;
  values: Values | null;
  scope: Values;
  title: string;
  uid: string;
  actions: PanelActions;
}) {
  const [box, size, seen] = useBox(),
    near = seen || actions.always === true || printing.value,
    [menu, setMenu] = useState(false);
  const all = values && { ...values, ...scope },
    table = asTables.value && ['timeseries', 'heatmap', 'timeline'].includes(p.type),
    { fromMs, toMs } = range.peek(),
    shownAs = useMemo(
      () => resolvePanel(table ? asTable(p) : p, all ?? {}, momentOf(p, 600, title, fromMs, toMs)),
      [p, table, values, JSON.stringify(scope), toMs - fromMs],
    );
  const { l, again } = usePanelData(
      shownAs,
      p.type === 'text' || p.type === 'logs' || p.type === 'pxl' ? null : all,
      size.w,
      near,
      title,
    ),
    data = l.data;
  const view = useMemo(() => viewOf(shownAs, data), [shownAs, data]),
    [frameIndex, setFrameIndex] = useState(p.frame),
    frame = view.frames[frameIndex] ?? view.frames[0];
  const words =
    all && /[$[]/.test(p.title)
      ? interpolate(p.title, all, momentOf(p, 600, title, 0, 3_600_000), 'text')
      : p.title;
  const links = openLinks(p.links).map((l) => ({
    title: all ? interpolate(l.title, all, momentOf(p, 600, title, 0, 3_600_000), 'text') : l.title,
    url: l.url,
  }));
  // Names that stand in a query and are no variables here: the usual reason for an empty panel.
  const missing = all
    ? [...new Set(p.queries.flatMap((q) => (q.hidden ? [] : namesIn(q.expr))))].filter(
        (n) => !Object.hasOwn(all, n),
      )
    : [];
  // Only PromQL is understood by the page Metrics, and by alarms.
  const first = p.queries.find((q) => !q.hidden && q.expr.trim()),
    page = first && PAGES[languageOf(first)],
    elsewhere =
      page && all
        ? { ...page, q: interpolate(first.expr, all, momentOf(p, 600, title, 0, 3_600_000)) }
        : null;
  const pxl = p.type === 'pxl' && all ? withValues(p, all, title) : null;
  const close = (): void => setMenu(false),
    act = (run?: () => void) => (): void => {
      close();
      run?.();
    };
  return (
    <section
      class={
        'panel dp' +
        (actions.chosen ? ' chosen' : '') +
        (size.w > 0 && size.w < TINY_PX ? ' tiny' : '')
      }
      aria-labelledby={`dp-${uid}`}
    >
      <header>
        {actions.handle}
        <h2 id={`dp-${uid}`} class="cut" title={[words, p.description].filter(Boolean).join('\n')}>
          {words || <span class="faint">{p.type === 'text' ? '' : 'Untitled'}</span>}
        </h2>
        {p.description && size.w > ICON_LEAST_PX && (
          <span class="dp-info" title={p.description}>
            <Ico n="help" s />
            <span class="vh">{p.description}</span>
          </span>
        )}
        {data && (p.timeFrom || p.timeShift) && (
          <span class="dp-info" title={`Panel time range: ${rangeClock(data, now.peek())}`}>
            <Ico n="clock" s />
            <span class="vh">Panel time range: {rangeClock(data, now.peek())}</span>
          </span>
        )}
        {data && data.m.notes.length > 0 && (
          <span class="dp-info" title={data.m.notes.join('\n')}>
            <Glyph s="undet" />
            <span class="vh">{data.m.notes.join('. ')}</span>
          </span>
        )}
        {((l.error && data) || data?.partial) && (
          <span
            class="dp-info c-warn"
            title={l.error ? `Refresh failed: ${l.error}` : data!.partial}
            role="status"
          >
            <Ico n="alert" s />
            <span class="vh">{l.error ? `Refresh failed: ${l.error}` : data!.partial}</span>
          </span>
        )}
        <span class="r dp-tools">
          {actions.onEdit && (
            <button
              type="button"
              class="ctl sm ghost icon"
              aria-label={`Edit panel ${words}`}
              title="Edit"
              onClick={actions.onEdit}
            >
              <Ico n="settings" s />
            </button>
          )}
          {actions.onFull && (
            <button
              type="button"
              class="ctl sm ghost icon"
              aria-label={actions.full ? 'Back to all panels' : `Maximize panel ${words}`}
              title={actions.full ? 'Back to all panels (Esc)' : 'Maximize panel'}
              onClick={actions.onFull}
            >
              <Ico n={actions.full ? 'x' : 'expand'} s />
            </button>
          )}
          {p.type !== 'row' && (
            <span class="anchor">
              <button
                type="button"
                class="ctl sm ghost icon"
                aria-haspopup="dialog"
                aria-expanded={menu}
                aria-label={`More actions for panel ${words}`}
                onClick={() => setMenu(!menu)}
              >
                <Ico n="more" s />
              </button>
              {menu && (
                <Pop label={`Panel ${words}`} onClose={close} right>
                  {elsewhere && (
                    <a class="pi" href={href(elsewhere.path, { q: elsewhere.q })}>
                      <Ico n={elsewhere.icon} s />
                      Open in {elsewhere.title}
                    </a>
                  )}
                  {!elsewhere && data?.exprs[0] && (
                    <a
                      class="pi"
                      href={href('/metrics', {
                        q: data.exprs[0],
                        view: p.stack ? 'stacked' : p.type === 'heatmap' ? 'heatmap' : undefined,
                      })}
                    >
                      <Ico n="metrics" s />
                      Open in Metrics
                    </a>
                  )}
                  {!elsewhere && data?.exprs[0] && p.type !== 'heatmap' && (
                    <a
                      class="pi"
                      href={href('/alarms/new', {
                        q: data.exprs[0],
                        name: words || undefined,
                        limit:
                          p.thresholds.at(-1) && Number.isFinite(p.thresholds.at(-1)!.value)
                            ? String(p.thresholds.at(-1)!.value)
                            : undefined,
                      })}
                    >
                      <Ico n="alarms" s />
                      Alarm on this
                    </a>
                  )}
                  {/* A heatmap has its own button, which watches a percentile. */}
                  {data?.alarmQueries &&
                    p.type !== 'heatmap' &&
                    !data.results.some((r) => r.lines) &&
                    can('alarms.write') && (
                      <button
                        type="button"
                        class="pi"
                        aria-haspopup="dialog"
                        onClick={act(() => {
                          anomalyRequest.value = {
                            title: words || title,
                            queries: data.alarmQueries!.map((q) => ({ unit: data.unit, ...q })),
                          };
                        })}
                      >
                        <Ico n="anomaly" s />
                        Alert when unusual
                      </button>
                    )}
                  {data && p.type !== 'text' && (
                    <TakeAway
                      title={words || title}
                      sheet={() => sheetOf(shownAs, data, view.columns, frame)}
                      chart={() => (box.current?.querySelector('canvas') ? box.current : null)}
                      text={() => ({
                        title: words || title,
                        sub: `${fullTime(data.fromMs)} to ${fullTime(data.toMs)}`,
                        legend: [
                          ...box.current!.querySelectorAll<HTMLElement>('[data-name]:not(.off)'),
                        ].map((n) => ({
                          name: n.dataset.name!,
                          colour: Number(n.dataset.colour),
                        })),
                      })}
                      onDone={close}
                    />
                  )}
                  {links.map((l) => (
                    <a class="pi" key={l.title + l.url} {...anchor(l, all ?? {})}>
                      <Ico n="link" s />
                      <span class="cut">{l.title || l.url}</span>
                    </a>
                  ))}
                  {data && p.type !== 'text' && (
                    <button type="button" class="pi" onClick={act(again)}>
                      <Ico n="play" s />
                      Refresh
                    </button>
                  )}
                  {actions.onCopy && (
                    <button type="button" class="pi" onClick={act(actions.onCopy)}>
                      <Ico n="add" s />
                      Duplicate
                    </button>
                  )}
                  {actions.onRemove && (
                    <button type="button" class="pi" onClick={act(actions.onRemove)}>
                      <Ico n="trash" s />
                      Remove
                    </button>
                  )}
                  {p.type === 'text' && !actions.onRemove && (
                    <p class="pop-p">A text panel has no query.</p>
                  )}
                </Pop>
              )}
            </span>
          )}
        </span>
      </header>
      <div class={'dp-body' + (p.type === 'text' ? ' text' : '')} ref={box}>
        {p.type === 'text' ? (
          p.text.trim() ? (
            <Markdown
              text={
                all
                  ? interpolate(p.text, all, momentOf(p, 600, title, 0, 3_600_000), 'text')
                  : p.text
              }
            />
          ) : (
            <Empty icon="logs" title="No text yet" />
          )
        ) : p.type === 'pxl' ? (
          pxl && size.h > 0 && near && <PxlBody query={pxl} width={size.w} height={size.h} />
        ) : !p.queries.some((q) => q.expr.trim() && !q.hidden) ? (
          <Empty icon="metrics" title="No query yet">
            {actions.onEdit ? 'Edit the panel to add a query.' : ''}
          </Empty>
        ) : p.type === 'logs' ? (
          all && size.h > 0 && near ? (
            <LogsBody p={p} values={all} title={title} width={size.w} missing={missing} />
          ) : null
        ) : l.error && !data ? (
          <Fault l={l} what="this panel" again={again} />
        ) : !data || !size.h ? (
          near ? (
            <Waiting
              rows={Math.max(1, Math.min(5, Math.floor(size.h / 48)))}
              what={words || 'the panel'}
              sinceMs={l.sinceMs}
            />
          ) : null
        ) : (
          <Content
            p={shownAs}
            data={data}
            width={size.w}
            height={size.h}
            missing={missing}
            view={view}
            values={all ?? {}}
            frame={frame}
            onFrame={setFrameIndex}
          />
        )}
      </div>
      {actions.corner}
    </section>
  );
}

function Content({
  p,
  data,
  width,
  height,
  missing,
  view,
  values,
  frame,
  onFrame,
}: {
  p: Panel;
  data: PanelData;
  width: number;
  height: number;
  missing: readonly string[];
  view: View;
  values: Values;
  frame: Frame | undefined;
  onFrame: (index: number) => void;
}) {
  if (view.error)
    return (
      <Empty icon="alert" title="A transformation failed">
        {view.error}
      </Empty>
    );
  const { columns } = view,
    nothing = !frame && !data.heat;
  if (nothing && missing.length) return <NoVariable name={missing[0]!} brief={height <= 110} />;
  const filters = filtersSaid();
  if (nothing && filters)
    return (
      <Empty icon="filter" title={`No data matches ${filters}`}>
        {height > 110 && 'The filter in the search bar applies to every panel.'}
      </Empty>
    );
  if (p.type === 'table')
    return frame ? (
      <TableBody
        p={p}
        columns={columns}
        values={values}
        frames={view.frames}
        frame={frame}
        onFrame={onFrame}
      />
    ) : (
      <Empty icon="table" title={p.noValue || 'No rows'}>
        The query is valid but returned no data.
      </Empty>
    );
  if (
    !data.heat &&
    !columns.some(
      ({ field }) =>
        field.type !== 'time' && field.values.some((v) => v !== null && !Number.isNaN(v)),
    )
  ) {
    const placeholder = wordsFor(null, p.texts)?.text || p.noValue;
    if (placeholder && p.type === 'stat' && !data.native)
      return (
        <div class="values">
          <div class="stat">
            <span class="stat-v placeholder" title="No data in this time range">
              {placeholder}
            </span>
          </div>
        </div>
      );
    if (data.native)
      return (
        <Empty icon="metrics" title="Native histograms">
          Use histogram_quantile(), or show the panel as a heatmap.
        </Empty>
      );
    return (
      <Empty icon="clock" title={placeholder || 'No data in this time range'}>
        {height > 110 &&
          `No series match between ${clock(data.fromMs, now.value)} and ${clock(data.toMs, now.value)}.`}
      </Empty>
    );
  }
  if (p.type === 'timeseries')
    return <SeriesBody p={p} columns={columns} data={data} width={width} height={height} />;
  if (p.type === 'heatmap') return <HeatBody p={p} data={data} height={height} />;
  if (p.type === 'timeline')
    return <TimelineBody p={p} columns={columns} data={data} width={width} />;
  return (
    <ValueBody p={p} columns={columns} values={values} data={data} width={width} height={height} />
  );
}

interface View {
  frames: Frame[];
  columns: Column[];
  error?: string;
}
function viewOf(p: Panel, data: PanelData | null | undefined): View {
  if (!data) return { frames: [], columns: [] };
  const frames = transform(framesOf(p, data.results), p.transformations);
  if (frames instanceof Error) return { frames: [], columns: [], error: frames.message };
  const units = new Map(p.type === 'table' ? data.results.map((r) => [r.ref, r.unit]) : []);
  return {
    frames: frames.filter(hasRows),
    columns: columnsOf(p, frames, (ref) => units.get(ref) ?? data.unit),
  };
}

function sheetOf(
  p: Panel,
  { m }: PanelData,
  all: readonly Column[],
  frame: Frame | undefined,
): Sheet {
  const series = seriesOf(p, all);
  if (
    !frame ||
    (p.type !== 'table' && series.length && frame.fields.every((f) => f.type !== 'string'))
  )
    return seriesSheet({
      timesMs: m.timesMs,
      series: series.map((c) => ({
        labels: (!c.field.alias && c.field.labels) || { __name__: c.name },
        values: onGrid(c, m).map(numeric),
      })),
    });
  const { columns, rows } = tableOf(all, frame, p.sort);
  return {
    head: columns.map((c) => c.name),
    rows: rows.map((row) =>
      columns.map(({ field }) => {
        const value = scalar(field.values[row]);
        return field.type === 'time' && value !== null ? new Date(value).toJSON() : value;
      }),
    ),
  };
}
