// A definition: its condition, who is notified, and beside it what matches now and when it would have fired.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  checkDefinition,
  getDefinition,
  saveDefinition,
  type Definition,
  type Draft,
  type Part,
} from '../../api/definitions.ts';
import { messageOf } from '../../api/http.ts';
import { lineCurves } from '../../api/logs.ts';
import { queryRange, type Reply, type RangeResult } from '../../api/prom.ts';
import { can } from '../../api/session.ts';
import { newPart, partsText } from '../../lib/alarm_words.ts';
import { joinCondition, splitCondition } from '../../lib/parse/condition.ts';
import { metricsOf, selector } from '../../lib/parse/promql.ts';
import { parseValue } from '../../lib/series.ts';
import { alarmQueryOf, suggestThreshold } from '../../lib/threshold.ts';
import { Fault } from '../../parts/empty.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { useLeaveGuard } from '../../parts/leave.tsx';
import { Glyph } from '../../parts/state.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { wantMetrics } from '../../state/catalog.ts';
import { useKeys } from '../../state/keyboard.ts';
import { useAsk } from '../../state/live.ts';
import { lasted } from '../../lib/timespec.ts';
import { serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { go, href, param } from '../../state/url.ts';
import { ConditionPanel, type Mode } from './condition.tsx';
import { draftOf, edited, emptyDraft, missing } from './draft.ts';
import { AboutPanel, TellPanel, TextsPanel } from './editor_more.tsx';
import { useLate } from './late.ts';
import { Matches } from './matches.tsx';
import { Templates } from './templates.tsx';
import { TriedPanel } from './tried.tsx';
import { chartUnit, QueryChart } from './value_chart.tsx';

const DAY_MS = 86_400_000;
/** A count of lines covers its own time, and without any it is none. */
const OF_LINES = { language: 'logql', for_ms: 0 } as const;

export function Editor({ id }: { id: string | null; from: string }) {
  const l = useAsk(id ? (s) => getDefinition(id, s) : null, [id]).value;
  useEffect(() => {
    void wantMetrics();
  }, []);
  if (id && !l.data)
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
  return <Form key={id ?? 'new'} before={l.data} />;
}

/** What a chart hands over: its query, its title, the limit a person pointed at. */
function fromUrl(): { draft: Draft; given: boolean } {
  const limit = param('limit'),
    q = limit ? param('q') : alarmQueryOf(param('q')),
    d = emptyDraft();
  if (!q) return { draft: d, given: false };
  const c = splitCondition(q),
    suggested = suggestThreshold(q, chartUnit(q), []);
  return {
    given: true,
    draft: edited(d, {
      ...(param('language') === 'logql' ? OF_LINES : { language: 'promql', for_ms: 300_000 }),
      name: param('name'),
      expression: c ? q : `${q} ${suggested.op} ${limit || suggested.threshold}`,
    }),
  };
}

function Form({ before }: { before: Definition | null }) {
  const first = useMemo(() => (before ? { draft: draftOf(before), given: false } : fromUrl()), []);
  const [d, setD] = useState<Draft>(first.draft),
    [mode, setMode] = useState<Mode>(
      d.language !== 'monasca' ? d.language : before && !before.parts?.length ? 'text' : 'words',
    );
  const [parts, setParts] = useState<Part[]>(before?.parts?.length ? before.parts : [newPart()]),
    [busy, setBusy] = useState(false),
    [error, setError] = useState(''),
    [told, setTold] = useState(true),
    begun = useRef(JSON.stringify(first.draft)),
    form = useForm();
  const may = can('alarms.write'),
    set = (c: Partial<Draft>): void => setD((x) => (before ? { ...x, ...c } : edited(x, c)));
  const words = (p: Part[]): void => {
    setParts(p);
    set({ expression: p.some((x) => x.metric.trim()) ? partsText(p) : '' });
  };
  const leave = useLeaveGuard(
    may && JSON.stringify(d) !== begun.current,
    before ? `“${before.name}”` : 'the new alarm',
  );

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

  const key = JSON.stringify([d.language, d.expression, d.match_by]),
    late = useLate(d, key),
    check = useAsk(
      late.expression.trim()
        ? async (s) => ({
            ...(await checkDefinition(
              { language: late.language, expression: late.expression, match_by: late.match_by },
              s,
            )),
            of: late.language + late.expression,
          })
        : null,
      [late.language, late.expression, late.match_by.join('\n')],
    ).value,
    c = check.data;
  const fresh = late.expression === d.expression && late.language === d.language;
  const split = d.language !== 'monasca' ? splitCondition(d.expression) : null,
    lone =
      mode === 'words'
        ? parts.length === 1
          ? parts[0]!
          : null
        : c?.parts?.length === 1 && d.language === 'monasca'
          ? c.parts[0]!
          : null;
  const threshold = split?.threshold ?? lone?.threshold ?? null,
    metric = lone?.metric ?? (d.language === 'logql' ? '' : (metricsOf(d.expression)[0] ?? ''));
  const chartQ = split?.query ?? (lone?.metric ? chartOfPart(lone, c?.merges_shards) : ''),
    keepLimit = (t: number): void => {
      if (split) set({ expression: `${split.query} ${split.op} ${t}` });
      else if (mode === 'words' && lone) words([{ ...lone, threshold: t }]);
      else if (lone) {
        const p = [{ ...lone, threshold: t }];
        setParts(p);
        set({ expression: partsText(p) });
      }
    };

  const why = missing(d) || form.wrong,
    refused = fresh && c && !c.valid ? (c.error?.message ?? 'The expression is invalid.') : '';
  const save = (): void => {
    if (busy || why || !may) return;
    setBusy(true);
    setError('');
    saveDefinition({ ...d, name: d.name.trim() }, before?.id).then(
      (saved) => {
        leave.free();
        toast({
          kind: 'ok',
          text: before ? `Definition “${d.name.trim()}” saved` : `Alarm “${d.name.trim()}” created`,
          detail: before
            ? ''
            : told
              ? `The first evaluation runs within ${lasted(d.interval_ms)}.`
              : 'No receiver is selected, so it sends no notifications.',
        });
        go(
          before ? '/alarms/definitions' : '/alarms',
          before ? {} : { q: saved?.name ?? d.name.trim(), made: String(d.interval_ms) },
        );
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
      if (JSON.stringify(d) !== begun.current) return false;
      go('/alarms/definitions');
    },
  });
  const switchMode = (m: Mode): void => {
    if (m === mode) return;
    if (m === 'logql') {
      set({ ...OF_LINES, expression: '' });
      setMode(m);
      return;
    }
    if (m === 'promql') {
      set({
        language: 'promql',
        expression:
          d.language === 'monasca' && lone?.metric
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
            {!may ? 'Sign in to make changes' : why}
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
        {error && (
          <p class="stale-note bad" role="alert">
            <Glyph s="alarm" />
            {error}
          </p>
        )}
        <div class="edit-cols">
          <div class="stack">
            {!before && !first.given && (
              <Templates
                onPick={(t) => {
                  // who is notified is not the template's matter
                  const next = {
                    ...emptyDraft(),
                    alarm_actions: d.alarm_actions,
                    ok_actions: d.ok_actions,
                    undetermined_actions: d.undetermined_actions,
                    ...t,
                  };
                  setD(next);
                  setMode(next.language === 'monasca' ? 'text' : next.language);
                }}
              />
            )}
            <ConditionPanel
              d={d}
              set={set}
              mode={mode}
              onMode={switchMode}
              parts={parts}
              onParts={words}
              refused={refused}
              at={fresh ? (c?.error?.at ?? null) : null}
            />
            <AboutPanel d={d} set={set} />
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
          </div>
          <div class="stack">
            {chartQ && (
              <section class="panel" aria-labelledby="vc">
                <header>
                  <h2 id="vc">Value and threshold</h2>
                  <span class="sub mono cut">{metric}</span>
                </header>
                <QueryChart
                  query={chartQ}
                  language={d.language === 'logql' ? 'logql' : 'promql'}
                  limit={threshold}
                  unit={chartUnit(chartQ)}
                  segs={[]}
                  title="Value"
                  height={190}
                />
              </section>
            )}
            <Matches
              l={check}
              empty={!d.expression.trim()}
              match={d.match_by}
              unit={chartUnit(chartQ)}
            />
            <TriedPanel
              d={late}
              threshold={threshold}
              metric={metric}
              onPick={keepLimit}
              ready={!!c?.valid && c.of === late.language + late.expression}
            />
          </div>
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
