// A definition: its condition, who is notified, and beside it what matches now and when it would have fired.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  checkDefinition,
  getDefinition,
  getMonitor,
  listIndicators,
  saveDefinition,
  type Definition,
  type Draft,
  type Indicator,
  type Monitor,
  type Part,
} from '../../api/definitions.ts';
import { messageOf } from '../../api/http.ts';
import { lineCurves } from '../../api/logs.ts';
import { queryRange, type Reply, type RangeResult } from '../../api/prom.ts';
import { can, deniedHint } from '../../api/session.ts';
import { newPart, partsText, owningMonitor } from '../../lib/alarm_words.ts';
import { joinCondition, splitCondition } from '../../lib/parse/condition.ts';
import { metricsOf, selector } from '../../lib/parse/promql.ts';
import { parseValue } from '../../lib/series.ts';
import { alarmQueryOf, suggestThreshold } from '../../lib/threshold.ts';
import { asksNumbers } from '../../lib/traceql.ts';
import { Fault } from '../../parts/empty.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { useLeaveGuard } from '../../parts/leave.tsx';
import { ResourceSource } from '../../parts/resource_source.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { wantMetrics } from '../../state/catalog.ts';
import { useKeys } from '../../state/keyboard.ts';
import { useLate } from '../../state/late.ts';
import { useAsk } from '../../state/live.ts';
import { lasted } from '../../lib/timespec.ts';
import { serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { go, href, param } from '../../state/url.ts';
import { ConditionFields, ConditionPanel, type Mode } from './condition.tsx';
import {
  ANY_ENTITY,
  draftOf,
  edited,
  emptyDraft,
  fromIndicator,
  missing,
  NO_INDICATOR,
  scopeName,
} from './draft.ts';
import { AboutPanel, TellPanel, TextsPanel } from './editor_more.tsx';
import { IndicatorCondition } from './indicator_condition.tsx';
import { Matches } from './matches.tsx';
import { Words } from './rings_when.tsx';
import { sourceKind, SourcePanels, useSource, type Source } from './sources.tsx';
import { Templates } from './templates.tsx';
import { TriedPanel } from './tried.tsx';
import { chartUnit, QueryChart } from './value_chart.tsx';

const DAY_MS = 86_400_000;
/** A count of lines covers its own time, and without any it is none. */
const OF_LINES = { language: 'logql', for_ms: 0 } as const;

/** An anomaly alarm is edited through its monitor. The URL can also name a monitor without an alarm. */
async function loadForm(id: string | null, signal: AbortSignal) {
  const [before, indicators] = await Promise.all([
      id ? getDefinition(id, signal) : null,
      listIndicators(signal),
    ]),
    monitorId = owningMonitor(before) || param('monitor'),
    stored = monitorId ? await getMonitor(monitorId, signal) : null;
  return { before, indicators, monitor: stored && { ...stored, alarm: stored.alarm ?? {} } };
}

export default function Editor({ id }: { id: string | null; from: string }) {
  const l = useAsk((s) => loadForm(id, s), [id]).value;
  useEffect(() => {
    void wantMetrics();
  }, []);
  if (!l.data)
    return (
      <div class="page">
        <div class="head">
          <h1>Definition</h1>
        </div>
        <section class="panel">
          {l.error ? (
            <Fault l={l} what="this definition" />
          ) : (
            <Waiting rows={6} what="the definition" sinceMs={l.sinceMs} />
          )}
        </section>
      </div>
    );
  return <Form key={id ?? 'new'} {...l.data} />;
}

/** The entity and indicator of a link from an entity's page, or else the error rate of any service. */
function indicatorFromUrl(all: readonly Indicator[]): Partial<Draft> {
  const i =
      all.find((x) => x.key === param('indicator')) ??
      all.find((x) => x.entity_type === param('type')) ??
      all[0]!,
    name = i.entity_type === (param('type') || i.entity_type) ? param('entity') : '';
  return fromIndicator(
    i,
    i.entity_type === 'host'
      ? { ...ANY_ENTITY, name }
      : { name, namespace: name && param('ns'), environment: param('env') },
  );
}

const queryMode = (d: Draft): Mode =>
  d.indicator
    ? 'indicator'
    : d.language === 'logql'
      ? 'logql'
      : asksNumbers(d.expression)
        ? 'traceql'
        : 'promql';

/** What a chart hands over: its query, its title, the limit a person pointed at. */
function fromUrl(indicators: readonly Indicator[]): { draft: Draft; given: boolean } {
  const limit = param('limit'),
    q = limit ? param('q') : alarmQueryOf(param('q')),
    d = emptyDraft(),
    language =
      param('language') === 'logql' ? OF_LINES : ({ language: 'promql', for_ms: 300_000 } as const);
  if (!q)
    return {
      draft: edited(d, param('language') ? language : indicatorFromUrl(indicators)),
      given: false,
    };
  const c = splitCondition(q),
    suggested = suggestThreshold(q, chartUnit(q), []);
  return {
    given: true,
    draft: edited(d, {
      ...language,
      name: param('name'),
      expression: c ? q : `${q} ${suggested.op} ${limit || suggested.threshold}`,
    }),
  };
}

function Form({
  before,
  monitor,
  indicators,
}: {
  before: Definition | null;
  monitor: Monitor | null;
  indicators: Indicator[];
}) {
  const first = useMemo(
    () => (before ? { draft: draftOf(before), given: false } : fromUrl(indicators)),
    [],
  );
  const [d, setD] = useState<Draft>(first.draft),
    [mode, setMode] = useState<Mode>(
      d.language !== 'monasca' ? queryMode(d) : before && !before.parts?.length ? 'text' : 'words',
    );
  const [parts, setParts] = useState<Part[]>(before?.parts?.length ? before.parts : [newPart()]),
    [busy, setBusy] = useState(false),
    [error, setError] = useState(''),
    [told, setTold] = useState(true),
    begun = useRef(JSON.stringify(first.draft)),
    form = useForm();
  const [kind, setKind] = useState(sourceKind(monitor ? 'anomaly' : before ? '' : param('source'))),
    source = useSource(kind, monitor, () => save()),
    isEdited = !!source?.isEdited || JSON.stringify(d) !== begun.current;
  const may = can(source?.action ?? 'alarms.write'),
    set = (c: Partial<Draft>): void => setD((x) => (before ? { ...x, ...c } : edited(x, c)));
  const words = (p: Part[]): void => {
    setParts(p);
    set({ expression: p.some((x) => x.metric.trim()) ? partsText(p) : '' });
  };
  const leave = useLeaveGuard(may && isEdited, before ? `“${before.name}”` : 'the new alarm');

  // A chart has no threshold, so the suggestion is refined with the values of the last day.
  useEffect(() => {
    const c = splitCondition(d.expression);
    if (!first.given || param('limit') || splitCondition(param('q')) || !c) return;
    const stop = new AbortController(),
      to = serverNow();
    (d.language === 'logql' ? lineCurves : queryRange)(
      c.query,
      to - DAY_MS,
      to,
      DAY_MS / 288,
      stop.signal,
    ).then(
      (r: Reply<{ result: RangeResult[] }>) => {
        const suggested = suggestThreshold(
          c.query,
          chartUnit(c.query),
          r.data.result.flatMap((x) => (x.values ?? []).map(([, v]) => parseValue(v))),
        );
        setD((x) => {
          if (x.expression !== d.expression) return x;
          const next = { ...x, expression: joinCondition({ query: c.query, ...suggested }) };
          if (JSON.stringify(x) === begun.current) begun.current = JSON.stringify(next);
          return next;
        });
      },
      () => undefined,
    );
    return () => stop.abort();
  }, []);

  const conditionKey = (x: Draft): string =>
      JSON.stringify([
        x.language,
        x.expression,
        x.match_by,
        x.indicator,
        x.entity,
        x.threshold,
        x.for_ms,
      ]),
    late = useLate(d, conditionKey(d) + d.keep_firing_for_ms + d.no_data),
    check = useAsk(
      !source && (late.indicator || late.expression.trim())
        ? async (s) => ({ ...(await checkDefinition(late, s)), of: conditionKey(late) })
        : null,
      [conditionKey(late), !source],
    ).value,
    c = check.data,
    fresh = conditionKey(late) === conditionKey(d),
    indicator = indicators.find((i) => i.key === d.indicator),
    suggestedName = indicator
      ? `${indicator.title} of ${scopeName(indicator.entity_type, d.entity ?? ANY_ENTITY)}`
      : '',
    name = source?.name ?? (d.name.trim() || suggestedName);
  const split = d.language !== 'monasca' && !indicator ? splitCondition(d.expression) : null,
    lone =
      mode === 'words'
        ? parts.length === 1
          ? parts[0]!
          : null
        : c?.parts?.length === 1 && d.language === 'monasca'
          ? c.parts[0]!
          : null;
  const threshold = d.threshold ?? split?.threshold ?? lone?.threshold ?? null,
    metric =
      lone?.metric ??
      (mode !== 'promql' && mode !== 'text' ? '' : (metricsOf(d.expression)[0] ?? ''));
  const chartQ =
      (indicator ? c?.value_query : split?.query) ??
      (lone?.metric ? chartOfPart(lone, c?.merges_shards) : ''),
    unit = chartUnit(chartQ, indicator?.unit),
    keepLimit = (t: number): void => {
      if (indicator) set({ threshold: t });
      else if (split) set({ expression: `${split.query} ${split.op} ${t}` });
      else if (mode === 'words' && lone) words([{ ...lone, threshold: t }]);
      else if (lone) {
        const p = [{ ...lone, threshold: t }];
        setParts(p);
        set({ expression: partsText(p) });
      }
    };

  const why = (source?.missing ?? missing({ ...d, name })) || form.wrong,
    refused = fresh && c && !c.valid ? (c.error?.message ?? 'The expression is invalid.') : '';
  const saveQuery: Source['save'] = async () => {
    const saved = await saveDefinition({ ...d, name }, before?.id);
    return before
      ? ['/alarms/definitions']
      : ['/alarms', { q: saved?.name ?? name, made: String(d.interval_ms) }];
  };
  const save = (): void => {
    if (busy || why || !may) return;
    setBusy(true);
    setError('');
    (source?.save ?? saveQuery)().then(
      (next) => {
        leave.free();
        toast({
          kind: 'ok',
          text: before ? `Definition “${name}” saved` : `Alarm “${name}” created`,
          detail:
            before || source
              ? ''
              : !told
                ? 'No receiver is selected, so it sends no notifications.'
                : `The first evaluation runs within ${lasted(d.interval_ms)}.`,
        });
        go(...next);
      },
      (e: unknown) => {
        setError(messageOf(e));
        setBusy(false);
      },
    );
  };
  useKeys({
    save,
    close: () => {
      if (isEdited) return false;
      go('/alarms/definitions');
    },
  });
  const switchMode = (m: Mode): void => {
    if (m === mode) return;
    if (m === 'indicator') {
      set(indicatorFromUrl(indicators));
      setMode(m);
      return;
    }
    if (indicator) set({ ...NO_INDICATOR, ...(!before && { no_data: 'undetermined' }) });
    if (m === 'logql') {
      set({ ...OF_LINES, expression: '' });
      setMode(m);
      return;
    }
    if (m === 'promql' || m === 'traceql') {
      set({
        language: 'promql',
        expression:
          m === 'traceql'
            ? ''
            : before && indicator
              ? (c?.expression ?? '')
              : d.language === 'monasca' && lone?.metric
                ? `${chartOfPart(lone, c?.merges_shards)} ${lone.op} ${lone.threshold}`
                : '',
        for_ms: d.for_ms || (lone ? lone.period_s * lone.times * 1000 : 300_000),
      });
      setMode(m);
      return;
    }
    if (m === 'words' && d.language === 'monasca') {
      if (c?.parts?.length) {
        words(c.parts);
        setMode(m);
      } else if (!d.expression.trim()) setMode(m);
      else
        toast({
          kind: 'info',
          text: 'This condition cannot be shown in the builder',
          detail: refused || 'Conditions with parentheses can only be edited as an expression.',
        });
      return;
    }
    if (d.language !== 'monasca')
      set({ language: 'monasca', expression: parts.some((p) => p.metric) ? partsText(parts) : '' });
    setMode(m);
  };
  return (
    <FormFields value={form.fields}>
      <div class="page editor">
        {leave.dialog}
        <div class="head">
          <h1>{before ? d.name || 'Definition' : 'New alarm'}</h1>
          {before?.ready_made && <span class="sub">built-in; your changes are preserved</span>}
          <span class="grow" />
          <span class="faint small hide-s" role="status">
            {!may ? deniedHint('make changes') : why}
          </span>
          <a class="ctl sm ghost" href={href('/alarms/definitions')}>
            Cancel
          </a>
          <button
            type="button"
            class="ctl sm primary"
            disabled={busy || !!why || !may}
            onClick={save}
          >
            {before ? 'Save' : 'Create alarm'}
          </button>
        </div>
        {before && (
          <ResourceSource
            kind={monitor ? 'anomaly_monitor' : 'alarm'}
            name={before.id}
            version={before.updated_ms}
          />
        )}
        {error && (
          <p class="stale-note bad" role="alert">
            <Glyph s="alarm" />
            {error}
          </p>
        )}
        <div class="edit-cols">
          <div class="stack">
            <ConditionPanel
              mode={kind ?? mode}
              onMode={(m) => {
                setError('');
                setKind(sourceKind(m));
                if (!sourceKind(m)) switchMode(m as Mode);
              }}
              savedLanguage={monitor ? 'anomaly' : before?.language}
              words={
                source ? (
                  <p class="break">{source.words}</p>
                ) : (
                  c?.valid &&
                  !check.error &&
                  (indicator ? c.condition : d.expression) && (
                    <Words
                      d={{
                        ...late,
                        parts: null,
                        condition: c.condition,
                        ...(d.language === 'monasca' && { parts: c.parts ?? null, for_ms: 0 }),
                      }}
                    />
                  )
                )
              }
            >
              {source?.fields ?? (
                <ConditionFields
                  d={d}
                  set={set}
                  mode={mode}
                  onMode={switchMode}
                  parts={parts}
                  onParts={words}
                  refused={refused}
                  at={fresh ? (c?.error?.at ?? null) : null}
                  hasNoDataPolicy={!indicator?.built_in}
                  indicator={
                    indicator && (
                      <IndicatorCondition d={d} set={set} indicator={indicator} all={indicators} />
                    )
                  }
                />
              )}
            </ConditionPanel>
            {!before && !source && mode === 'promql' && !d.expression && <Templates onPick={set} />}
            {!source && (
              <>
                <AboutPanel d={d} set={set} suggested={suggestedName} />
                <TellPanel
                  d={d}
                  set={set}
                  fresh={!before}
                  onTold={setTold}
                  onBegin={(c) =>
                    setD((x) => {
                      // chosen by the page, so leaving loses nothing
                      const next = { ...x, ...c };
                      if (JSON.stringify(x) === begun.current) begun.current = JSON.stringify(next);
                      return next;
                    })
                  }
                />
                <TextsPanel d={d} set={set} />
              </>
            )}
            {!before && !source && (
              <p class="small dim">
                For burn-rate alarms, create an{' '}
                <a class="link" href={href('/slos')}>
                  SLO
                </a>
                . The alarm list also shows the alerts of{' '}
                <a class="link" href={href('/rules')}>
                  rule files
                </a>
                .
              </p>
            )}
          </div>
          {source ? (
            <SourcePanels source={source} />
          ) : (
            <div class="stack">
              {chartQ && (
                <section class="panel" aria-labelledby="vc">
                  <header>
                    <h2 id="vc">Value and threshold</h2>
                    <span class="sub mono cut">{metric}</span>
                  </header>
                  <QueryChart
                    query={chartQ}
                    language={
                      d.language === 'logql' ? 'logql' : asksNumbers(chartQ) ? 'traceql' : 'promql'
                    }
                    limit={threshold}
                    unit={unit}
                    segs={[]}
                    title="Value"
                    height={190}
                  />
                </section>
              )}
              <Matches
                l={check}
                empty={!indicator && !d.expression.trim()}
                match={d.match_by}
                unit={unit}
              />
              <TriedPanel
                d={
                  late.indicator
                    ? {
                        ...late,
                        expression: c?.expression ?? '',
                        interval_ms: Math.max(60_000, late.interval_ms),
                      }
                    : late
                }
                unit={unit}
                threshold={threshold}
                metric={metric}
                onPick={keepLimit}
                ready={!!c?.valid && c.of === conditionKey(late)}
              />
            </div>
          )}
        </div>
      </div>
    </FormFields>
  );
}

/** What one condition of Monasca's looks at, as PromQL for the chart. */
function chartOfPart(p: Part, mergesShards = false): string {
  const s = selector(
      p.metric,
      Object.entries(mergesShards ? { ...p.dimensions, belfry_shard: 'all' } : p.dimensions)
        .filter(([k]) => k)
        .map(([name, value]) => ({ name, value })),
    ),
    f = p.function.toLowerCase();
  return f === 'last' ? s : `${f === 'avg' ? 'avg' : f}_over_time(${s}[${p.period_s || 60}s])`;
}
