// The search bar opened: chips, suggestions, pages, actions, metrics. The palette and the Search page are both this.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { listAlarms } from '../api/alarms.ts';
import { isLogView, listStored } from '../api/dashboards.ts';
import { listEntities } from '../api/entities.ts';
import { getLabels } from '../api/metrics.ts';
import { labelNames, labelValues } from '../api/prom.ts';
import { getTopicsAndGroups } from '../api/queue.ts';
import { can, canSignIn, session } from '../api/session.ts';
import { servicesSeen } from '../api/traces.ts';
import { forText, WORD } from '../lib/alarm_words.ts';
import { chipHead, chipOf, mayBeName, readChips } from '../lib/bar_filters.ts';
import { looksLikeLogql } from '../lib/filter_syntax.ts';
import { wordsOf } from '../lib/known_metrics.ts';
import type { Chip as Filter } from '../lib/query_string.ts';
import { best } from '../lib/rank.ts';
import { isTraceId, traceqlOf } from '../lib/trace/chips.ts';
import { traceqlOfGroups } from '../lib/trace/filters.ts';
import { plural } from '../lib/units.ts';
import { KEYS } from '../keys.ts';
import { PAGES, type PageId } from '../routes.ts';
import { metricFamilies, metricQuery, wantMetrics } from '../state/catalog.ts';
import { whatChangedRoute } from '../state/cause_links.ts';
import { filterMatchers } from '../state/filter.ts';
import { useAsk } from '../state/live.ts';
import { floating } from '../state/floating.ts';
import { asTables } from '../state/keyboard.ts';
import { flipTheme, recentQueries, savedPlace, savedQueries } from '../state/theme.ts';
import { frozenUrl, paused, range } from '../state/time.ts';
import { copy } from '../state/toast.ts';
import { typedFilters } from '../state/trace_filters.ts';
import { labelValueIndex, wantValues } from '../state/values.ts';
import { entityRoute } from '../state/entity_links.ts';
import { ENTITY_ICONS, scopeText } from './entity_table.tsx';
import { chips, environment, go, page, setChips } from '../state/url.ts';
import { Ico } from './icon.tsx';
import { Chip } from './state.tsx';

interface Row {
  group: string;
  icon: string;
  text: string;
  sub?: string;
  keys?: string;
  run: () => void;
  stay?: boolean;
  mono?: boolean;
}
const MOST_METRICS = 12,
  MOST_VALUES = 30,
  MOST_BOARDS = 8,
  MOST_ALARMS = 5,
  MOST_SERVICES = 5,
  MOST_FILTERS = 8;

interface Action {
  icon: string;
  text: string;
  id: string;
  /** Other words that it is looked for by. */
  words?: string;
  /** Left out while it would do nothing. */
  when?: () => boolean;
  run: () => void;
}
const ACTIONS: readonly Action[] = [
  {
    id: 'theme',
    icon: 'sun',
    text: 'Toggle theme',
    words: 'dark light mode colors night change',
    run: flipTheme,
  },
  {
    id: 'sign-in',
    icon: 'user',
    text: 'Sign in',
    words: 'login log in password user',
    when: () => canSignIn(session.value),
    run: () => {
      floating.value = 'login';
    },
  },
  {
    id: 'pause',
    icon: 'pause',
    text: 'Pause or resume live updates',
    words: 'stop freeze refresh',
    run: () => {
      paused.value = !paused.value;
    },
  },
  {
    id: 'time',
    icon: 'clock',
    text: 'Select time range or time zone',
    words: 'timezone utc local hours days calendar',
    when: () => !!page.value?.range,
    run: () => {
      floating.value = 'time';
    },
  },
  {
    id: 'copy-link',
    icon: 'share',
    text: 'Copy a link to this view',
    run: () => void copy(frozenUrl(), 'Link'),
  },
  {
    id: 'table',
    icon: 'table',
    text: 'Toggle table view',
    run: () => {
      asTables.value = !asTables.value;
    },
  },
  {
    id: 'help',
    icon: 'help',
    text: 'Keyboard shortcuts',
    words: 'help keys hotkeys',
    run: () => {
      floating.value = 'help';
    },
  },
  { id: 'new-dashboard', icon: 'dash', text: 'New dashboard', run: () => go('/dash/new') },
  {
    id: 'new-alarm',
    icon: 'alarms',
    text: 'New alarm',
    words: 'alert alerting rule threshold create',
    when: () => can('alarms.write'),
    run: () => go('/alarms/new'),
  },
  {
    id: 'new-target',
    icon: 'link',
    text: 'Add a scrape target',
    words: 'exporter prometheus',
    run: () => go('/targets', { new: '1' }),
  },
  {
    id: 'new-silence',
    icon: 'mute',
    text: 'New silence',
    words: 'mute maintenance suppress notifications',
    run: () => go('/alarms/notifications', { tab: 'silences', new: '{}' }),
  },
  {
    id: 'methods',
    icon: 'share',
    text: 'Notification receivers and deliveries',
    words: 'email slack discord ntfy webhook pagerduty contact channel method routing alertmanager',
    run: () => go('/alarms/notifications'),
  },
  {
    id: 'new-key',
    icon: 'key',
    text: 'New API key',
    words: 'token create',
    run: () => go('/settings'),
  },
  {
    id: 'demo',
    icon: 'play',
    text: 'Start or remove demo data',
    run: () => go('/add', { tab: 'demo' }),
  },
  {
    id: 'cardinality',
    icon: 'table',
    text: 'Cardinality: metrics with the most series',
    run: () => go('/metrics', { view: 'cardinality', q: undefined }),
  },
];
/** Search keywords of the pages, in lowercase, besides their titles. */
const PAGE_WORDS: Partial<Record<PageId, string>> = {
  home: 'overview',
  metrics: 'promql prometheus explore query chart graph',
  logs: 'logql loki syslog journald live tail patterns',
  traces: 'traceql tracing spans jaeger tempo zipkin flame graph',
  services: 'service map graph apm latency error rate',
  errors: 'exceptions stack traces error tracking',
  kubernetes: 'k8s cluster namespaces nodes events',
  pods: 'kubernetes k8s',
  workloads: 'kubernetes deployments statefulsets daemonsets',
  calls: 'database sql slow queries external calls',
  hosts: 'servers machines infrastructure node_exporter',
  agents: 'fleet registry sites',
  uptime: 'monitors checks synthetic ping certificate heartbeat cron',
  schedules: 'pxl cron scripts export destinations',
  alarms: 'alerts alerting thresholds anomaly detection',
  incidents: 'outages timeline postmortem',
  causes: 'why root cause analysis rca insights',
  dash: 'grafana import panels',
  targets: 'scrape scraping exporters jobs service discovery',
  queue: 'kafka topics partitions offsets consumer groups lag',
  rules: 'prometheus recording alerting',
  cardinality: 'active series churn limits',
  add: 'ingestion integrations setup otlp opentelemetry remote write import',
  status: 'health ingestion wal storage retention disk limits configuration',
  nodes: 'cluster high availability replication failover leader quorum',
  settings: 'api keys tokens users roles authentication preferences retention disk budget',
};
const keysFor = (id: string): string | undefined => KEYS.find((k) => k.id === id)?.keys[0];

export function Finder({ onDone, autofocus }: { onDone: () => void; autofocus?: boolean }) {
  const [text, setText] = useState(''),
    [at, setAt] = useState(0);
  const box = useRef<HTMLInputElement>(null),
    list = useRef<HTMLDivElement>(null);
  useEffect(() => {
    void wantMetrics();
  }, []);
  const searching = text.trim().length > 1;
  useEffect(() => {
    if (searching) wantValues();
  }, [searching]);
  useLayoutEffect(() => {
    if (autofocus) box.current?.focus();
  }, []);
  const held = chips.value,
    typed = chipOf(text),
    filters = readChips(text);
  const names = useAsk((s) => labelNames(s), []).value.data ?? [];
  const values =
    useAsk(typed ? (s) => labelValues(typed.name, [], 1000, s) : null, [typed?.name]).value.data ??
    [];
  const boards = useAsk((s) => listStored(s), []).value.data ?? [];
  const alarms =
    useAsk(
      text.trim().length > 1 && !typed
        ? async (s) => {
            await new Promise((r) => setTimeout(r, 150));
            return s.aborted
              ? []
              : (await listAlarms({ q: text.trim(), limit: MOST_ALARMS }, s)).alarms;
          }
        : null,
      [text.trim(), !typed],
    ).value.data ?? [];
  const services =
    useAsk(searching && !typed ? (s) => servicesSeen(range.peek(), s) : null, [searching && !typed])
      .value.data ?? [];
  const entities = useAsk(
    searching && !typed
      ? (s) =>
          listEntities(
            { search: text.trim(), environment: environment.value, limit: MOST_FILTERS },
            s,
          )
      : null,
    [text.trim(), !typed],
  ).value.data?.entities;
  const queue = useAsk(searching && !typed ? getTopicsAndGroups : null, [searching && !typed]).value
    .data;
  const matchers = filterMatchers(),
    match = matchers && `{${matchers}}`;
  const counted = useAsk(
    match ? (s) => getLabels([match], range.value.fromMs, range.value.toMs, 1, s) : null,
    [match],
  ).value.data;

  const addChips = (more: readonly Filter[]): void => {
    const replaced = (c: Filter): boolean =>
      more.some((m) => m.name === c.name && m.value === c.value && m.op === c.op);
    setChips([...held.filter((c) => !replaced(c)), ...more]);
    setText('');
    setAt(0);
  };
  const rows = useMemo((): Row[] => {
    const out: Row[] = [],
      t = text.trim(),
      addFilters: Row[] =
        filters && !typed?.open
          ? [
              {
                group: 'Add a filter',
                icon: 'filter',
                text: filters.map((c) => chipHead(c) + c.value).join(' '),
                stay: true,
                run: () => addChips(filters),
              },
            ]
          : [],
      searches: Row[] = [
        {
          group: 'Search',
          icon: 'logs',
          text: `Search logs for ${t}`,
          run: () => go('/logs', { w: t }),
        },
        {
          group: 'Search',
          icon: 'traces',
          text: `Search traces for ${t}`,
          run: () => void typedFilters(t).then((g) => go('/traces', { q: traceqlOfGroups(g) })),
        },
      ].slice(0, looksLikeLogql(t) || isTraceId(t) ? 1 : 2);
    if (typed || (filters && !mayBeName(t))) {
      const suggested = typed
        ? best(values, typed.value, (x) => x, MOST_VALUES)
            .filter((v) => v !== typed.value)
            .map((value): Row => ({
              group: `Values of ${typed.name}`,
              icon: 'filter',
              text: value,
              stay: true,
              mono: true,
              run: () => addChips([{ name: typed.name, value, not: typed.not }]),
            }))
        : [];
      return [...addFilters, ...suggested, ...(typed?.open ? [] : searches)];
    }
    if (held.length)
      out.push(
        {
          group: 'Open with these filters',
          icon: 'metrics',
          text: 'Metrics',
          sub: counted ? `${plural(counted.series, 'series', 'series')} match` : undefined,
          keys: 'g m',
          run: () => go('/metrics', { q: match }),
        },
        {
          group: 'Open with these filters',
          icon: 'traces',
          text: 'Traces',
          keys: 'g t',
          run: () => go('/traces'),
        },
        {
          group: 'Open with these filters',
          icon: 'logs',
          text: 'Logs',
          keys: 'g l',
          run: () => go('/logs'),
        },
      );
    if (t) {
      if (isTraceId(t))
        out.push({
          group: 'Open by ID',
          icon: 'traces',
          text: t.toLowerCase(),
          sub: 'trace',
          mono: true,
          run: () => go('/traces/' + t.toLowerCase()),
        });
      for (const e of best(entities ?? [], t, (x) => x.display_name, MOST_FILTERS))
        out.push({
          group: 'Services and infrastructure',
          icon: ENTITY_ICONS[e.type],
          text: e.name,
          sub: [e.type, scopeText(e)].filter(Boolean).join(' · '),
          run: () => go(...entityRoute(e)),
        });
      for (const s of best(services, t, (x) => x.name, MOST_SERVICES))
        out.push({
          group: 'Traces by service',
          icon: 'traces',
          text: s.name,
          sub: `traces, about ${plural(s.spans, 'span')}`,
          run: () => go('/traces', { q: traceqlOf([{ key: 'service', op: '=', value: s.name }]) }),
        });
      for (const m of best(
        metricFamilies.value,
        t,
        (x) => x.name,
        MOST_METRICS,
        (x) => wordsOf(x.name),
      ))
        out.push({
          group: 'Metrics',
          icon: 'metrics',
          text: m.name,
          mono: true,
          sub: [m.type !== 'unknown' ? m.type : '', m.unit, plural(m.series, 'series', 'series')]
            .filter(Boolean)
            .join(', '),
          run: () => go('/metrics', { q: metricQuery(m.name) }),
        });
      const found = best(labelValueIndex.value, t, (x) => x.value, MOST_FILTERS);
      for (const v of found)
        out.push({
          group: 'Filter by value',
          icon: 'filter',
          text: `${v.label}=${v.value}`,
          sub: v.series === null ? undefined : plural(v.series, 'series', 'series'),
          stay: true,
          mono: true,
          run: () => addChips([{ name: v.label, value: v.value, not: false }]),
        });
      for (const d of best(
        boards.filter((d) => !isLogView(d)),
        t,
        (x) => `${x.title} ${x.folder} ${x.tags.join(' ')}`,
        MOST_BOARDS,
      ))
        out.push({
          group: 'Dashboards',
          icon: 'dash',
          text: d.title,
          sub: d.folder,
          run: () => go(`/dash/${d.id}`),
        });
      for (const a of alarms)
        out.push({
          group: 'Alarms',
          icon: 'alarms',
          text: a.name,
          sub: `${WORD[a.state]}${forText(a.labels) ? ', ' + forText(a.labels) : ''}`,
          run: () => go(`/alarms/${encodeURIComponent(a.id)}`),
        });
      for (const x of best(
        [...(queue?.topics ?? []), ...(queue?.groups ?? [])],
        t,
        (y) => y.name,
        MOST_SERVICES,
      ))
        out.push({
          group: 'Queue',
          icon: 'queue',
          text: x.name,
          sub: 'members' in x ? 'consumer group' : 'topic',
          run: () => go('members' in x ? '/queue' : `/queue/${encodeURIComponent(x.name)}`),
        });
      for (const n of best(names, t, (x) => x, 6))
        out.push({
          group: 'Filter by label',
          icon: 'filter',
          text: n + '=',
          stay: true,
          mono: true,
          run: () => setText(n + '='),
        });
      if (/[({\[]/.test(t))
        out.unshift({
          group: 'Run as query',
          icon: 'play',
          text: t,
          mono: true,
          run: () => go('/metrics', { q: t }),
        });
    }
    for (const p of t
      ? best(
          PAGES,
          t,
          (x) => x.title,
          6,
          (x) => PAGE_WORDS[x.id] ?? '',
        )
      : PAGES)
      out.push({
        group: 'Pages',
        icon: p.icon,
        text: p.title,
        keys: p.keys,
        run: () => (p.id === 'causes' ? go(...whatChangedRoute()) : go(p.path)),
      });
    const actions = ACTIONS.filter((a) => a.when?.() ?? true);
    for (const a of t
      ? best(
          actions,
          t,
          (x) => x.text,
          6,
          (x) => x.words ?? '',
        )
      : actions)
      out.push({ group: 'Actions', icon: a.icon, text: a.text, keys: keysFor(a.id), run: a.run });
    for (const v of best(boards.filter(isLogView), t, (x) => x.title, 5))
      out.push({
        group: 'Shared log views',
        icon: 'logs',
        text: v.title,
        run: () => go('/logs', { saved: v.id }),
      });
    for (const s of best(savedQueries.value, t, (x) => x.name + ' ' + x.query, 5))
      out.push({
        group: 'Saved queries',
        icon: 'save',
        text: s.name,
        sub: s.query,
        run: () => go(...savedPlace(s)),
      });
    for (const q of best(recentQueries.value, t, (x) => x, 5))
      out.push({
        group: 'Recent queries',
        icon: 'clock',
        text: q,
        mono: true,
        run: () => go('/metrics', { q }),
      });
    if (t) out.push(...searches);
    // `key:value` is a filter first, unless it is also a part of a known name.
    return out.some((r) => r.mono && r.text.includes(t))
      ? [...out, ...addFilters]
      : [...addFilters, ...out];
  }, [
    text,
    queue,
    values,
    names,
    boards,
    alarms,
    services,
    entities,
    held,
    counted,
    metricFamilies.value,
    labelValueIndex.value,
    session.value,
    recentQueries.value,
    savedQueries.value,
  ]);
  const here = Math.min(at, rows.length - 1);

  const pick = (r: Row | undefined): void => {
    if (!r) return;
    if (!r.stay) onDone();
    r.run();
    if (r.stay) box.current?.focus();
  };
  const move = (to: number): void => {
    const i = (to + rows.length) % Math.max(1, rows.length);
    setAt(i);
    list.current?.querySelector(`[data-i="${i}"]`)?.scrollIntoView({ block: 'nearest' });
  };
  const key = (e: KeyboardEvent): void => {
    if (e.key === 'ArrowDown') {
      e.preventDefault();
      move(here + 1);
    } else if (e.key === 'ArrowUp') {
      e.preventDefault();
      move(here - 1);
    } else if (e.key === 'Enter') {
      e.preventDefault();
      pick(rows[here]);
    } else if (
      e.key === 'Tab' &&
      !e.shiftKey &&
      (typed?.value || (filters && !typed && !mayBeName(text)))
    ) {
      e.preventDefault();
      pick(rows[here]);
    } else if (e.key === 'Backspace' && !text && held.length) setChips(held.slice(0, -1));
  };
  let group = '';
  return (
    <div class="finder">
      <div class="omni finder-in">
        <Ico n="search" />
        {held.map((c, i) => (
          <Chip
            key={i}
            k={chipHead(c)}
            v={c.value}
            on
            onRemove={() => setChips(held.filter((_, j) => j !== i))}
          />
        ))}
        <input
          ref={box}
          data-first
          role="combobox"
          aria-expanded="true"
          aria-controls="finder-list"
          aria-autocomplete="list"
          aria-activedescendant={rows.length ? `fi-${here}` : undefined}
          aria-label="Search everything"
          placeholder={
            held.length
              ? 'Add a filter or search by name'
              : 'Search by name, filter (job=node), page or action'
          }
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={(e) => {
            setText(e.currentTarget.value);
            setAt(0);
          }}
          onKeyDown={key}
        />
        <span class="key">Esc</span>
      </div>
      <div class="finder-list" id="finder-list" role="listbox" aria-label="Results" ref={list}>
        {rows.map((r, i) => {
          const head = r.group !== group;
          group = r.group;
          return [
            head && (
              <div class="label pop-h" role="presentation" key={'g' + r.group}>
                {r.group}
              </div>
            ),
            <div
              key={i}
              id={`fi-${i}`}
              data-i={i}
              class={'pi' + (i === here ? ' on' : '')}
              role="option"
              aria-selected={i === here}
              onPointerMove={() => {
                if (at !== i) setAt(i);
              }}
              onClick={() => pick(r)}
            >
              <Ico n={r.icon} />
              <span class={r.mono ? 'mono cut' : 'cut'}>{r.text}</span>
              {r.sub && <span class="faint small cut">{r.sub}</span>}
              <span class="grow" />
              {r.keys?.split(' ').map((k) => (
                <span class="key" key={k}>
                  {k.replace(/\+/g, ' ')}
                </span>
              ))}
            </div>,
          ];
        })}
        {!rows.length && (
          <p class="pop-p">
            No results. Write filters as <span class="mono">label=value</span>.
          </p>
        )}
      </div>
    </div>
  );
}
