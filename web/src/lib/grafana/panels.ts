// One panel of Grafana's as one of ours. Pure.
import {
  ROWS_MOST,
  newPanel,
  type Panel,
  type PanelType,
  type Query,
  type Threshold,
} from '../dash/model.ts';
import { Notes, isObject, list, num, obj, objects, str, type Json } from './report.ts';
import { modern } from './older.ts';
import { audited, choice, dismiss } from './audit.ts';
import { decimalsOf, legacyMappings, settingsOf, unitOf } from './fields.ts';
import { linksOf } from './links.ts';
import {
  chartOptions,
  queryOptions,
  statOptions,
  tableOptions,
  transformationsOf,
} from './options.ts';
import { EVERY_FIELD, addOverride, axisOf, looks } from './overrides.ts';
import { toneOfColour } from './units.ts';

// [our type, what is different]; null: there is nothing like it.
const TYPES: Record<string, readonly [PanelType, string?] | null> = {
  timeseries: ['timeseries'],
  graph: ['timeseries'],
  stat: ['stat'],
  singlestat: ['stat'],
  gauge: ['gauge'],
  bargauge: ['bargauge'],
  table: ['table'],
  'table-old': ['table'],
  heatmap: ['heatmap'],
  text: ['text'],
  row: ['row'],
  piechart: ['bargauge', 'the pie chart is shown as bars'],
  'grafana-piechart-panel': ['bargauge', 'the pie chart is shown as bars'],
  barchart: ['bargauge', 'bars show one value per series'],
  'state-timeline': ['timeline'],
  'status-history': ['timeline', 'consecutive equal states are merged'],
  histogram: ['heatmap', 'a histogram is shown as a heatmap over time'],
  trend: ['timeseries', 'the x-axis is time'],
  xychart: null,
  logs: ['logs'],
  traces: ['table', 'each trace is a table row that links to the trace'],
  nodeGraph: null,
  geomap: null,
  news: null,
  dashlist: null,
  alertlist: null,
  canvas: null,
  candlestick: null,
  flamegraph: null,
  annolist: null,
  welcome: null,
  gettingstarted: null,
  debug: null,
  datagrid: null,
};
const WHY_NOT: Record<string, string> = {
  nodeGraph: 'use the service map on the Services page',
  dashlist: 'use the Dashboards page',
  alertlist: 'use the Alarms page',
};

/** The kind of data source a panel or query asks: '' when it does not say or means the default one. */
export function sourceOf(datasource: unknown, inputs: ReadonlyMap<string, string>): string {
  if (datasource == null) return '';
  if (isObject(datasource)) {
    const t = str(datasource['type']),
      uid = str(datasource['uid']);
    return uid === '-- Mixed --' || (uid === '-- Grafana --' && t === 'datasource')
      ? ''
      : t === 'datasource'
        ? uid === '-- Dashboard --'
          ? 'dashboard'
          : ''
        : t || sourceOf(uid, inputs);
  }
  const name = str(datasource),
    input = /^\$\{?(\w+)\}?$/.exec(name)?.[1];
  if (name === '-- Dashboard --') return 'dashboard';
  return (input && inputs.get(input)) || (/^loki$/i.test(name) ? 'loki' : '');
}

/** A query of Grafana's Tempo data source: TraceQL, the id of a trace, or the fields of its search form. */
function traceqlOf(t: Json): string {
  const text = str(t['query']).trim();
  if (/^[0-9a-f]{16,32}$/i.test(text)) return `{ trace:id = "${text}" }`;
  if (['serviceMap', 'nativeSearch', 'upload'].includes(str(t['queryType']))) return '';
  const filters = objects(t['filters']).flatMap((f) => {
    const tag = str(f['tag']),
      scope = str(f['scope']),
      values = list(f['value']).length ? list(f['value']).map(str) : [str(f['value'])],
      quoted = str(f['valueType']) === 'string' || str(f['valueType']) === '';
    if (!tag || !values[0]) return [];
    const name = scope === 'intrinsic' ? tag : `${scope === 'unscoped' ? '' : scope}.${tag}`,
      operator = str(f['operator']) || '=',
      written = values.length > 1 ? values.join('|') : values[0];
    return [
      `${name} ${values.length > 1 && operator === '=' ? '=~' : operator} ${quoted ? JSON.stringify(written) : written}`,
    ];
  });
  return text && str(t['queryType']) !== 'traceqlSearch'
    ? text
    : filters.length || str(t['queryType']) === 'traceqlSearch'
      ? `{ ${filters.join(' && ')} }`
      : '';
}

function queries(
  p: Json,
  n: Notes,
  inputs: ReadonlyMap<string, string>,
  panelSource: string,
  type: PanelType,
): Query[] {
  const out: Query[] = [],
    all = objects(p['targets']);
  for (const [i, t] of all.entries()) {
    const ref = str(t['refId']) || String.fromCharCode(65 + i),
      own = sourceOf(t['datasource'], inputs) || panelSource;
    const named = ref === String.fromCharCode(65 + out.length) ? {} : { ref };
    if (t['hide'] === true || (own !== 'tempo' && !str(t['expr']).trim())) dismiss(t);
    if (own === '__expr__' || str(t['type']) === 'math' || str(t['type']) === 'reduce') {
      n.change(`query ${ref} references other queries; rewrite it as one PromQL expression`);
      continue;
    }
    if (own === 'tempo') {
      const expr = traceqlOf(t);
      if (expr) {
        out.push({ expr, legend: '', hidden: t['hide'] === true, traces: true, ...named });
      } else n.change(`query ${ref} is a Tempo query that does not return traces`);
      continue;
    }
    if (own === 'loki') {
      const expr = str(t['expr']).trim(),
        instant = t['queryType']
          ? choice(t, 'queryType', ['range', 'instant'], n) === 'instant'
          : t['instant'] === true;
      dismiss(t['range'], t['instant']);
      if (str(t['step'])) n.change(`the step of query ${ref} is not converted`);
      if (expr) {
        out.push({
          expr: expr.replace(/\$\{?__auto\}?/g, '$__interval'),
          legend: str(t['legendFormat']),
          hidden: t['hide'] === true,
          logs: true,
          ...named,
          ...(instant ? { format: 'table', instant } : { format: 'series' }),
        });
      } else n.say(`query ${ref} is empty`);
      continue;
    }
    if (own && own !== 'prometheus') {
      n.change(`query ${ref} uses an unsupported data source of type ${own}`);
      continue;
    }
    const expr = str(t['expr']).trim();
    if (!expr) {
      if (
        Object.keys(t).some(
          (k) =>
            ![
              'refId',
              'datasource',
              'hide',
              'expr',
              'legendFormat',
              'format',
              'interval',
              'intervalFactor',
              'instant',
              'range',
              'editorMode',
              'exemplar',
            ].includes(k),
        )
      )
        n.change(`query ${ref} is not PromQL`);
      else n.say(`query ${ref} is empty`);
      continue;
    }
    const format = choice(
        t,
        'format',
        ['time_series', 'table', ...(type === 'heatmap' ? ['heatmap'] : [])],
        n,
      ),
      both = t['range'] === true && t['instant'] === true,
      instant = t['instant'] === true && !(both && type === 'timeseries');
    if (both) n.change(`query ${ref} runs only as ${instant ? 'an instant' : 'a range'} query`);
    dismiss(t['queryType']); // the Prometheus data source ignores it
    out.push({
      expr: expr.replace(/\$\{?__auto_interval_(\w+)\}?/g, '$$$1'),
      legend: str(t['legendFormat']),
      format: format === 'table' ? 'table' : 'series',
      ...(instant ? { instant } : {}),
      ...named,
      hidden: t['hide'] === true,
    });
    // Grafana's editor used to set the flag on every query. In practice, histograms have exemplars.
    if (t['exemplar'] === true && type === 'timeseries')
      n[expr.includes('_bucket') ? 'change' : 'say']('exemplars are not supported on dashboards');
  }
  for (const { expr } of out) {
    const macro =
      /\$timeFilter\b|\$\{?__(?!((rate_)?interval(_ms)?|range(_m?s)?|from|to|dashboard)\b(?!:date))\w+/.exec(
        expr,
      );
    if (macro) n.change(`a query uses an unsupported macro: ${macro[0]}`);
  }
  return out;
}

function thresholds(p: Json, n: Notes): Threshold[] {
  dismiss(p['colorValue'], p['colorBackground']);
  // graph: [{value, op, colorMode}]; singlestat: "50,80" with three colours.
  if (Array.isArray(p['thresholds'])) {
    const kept: Threshold[] = [];
    for (const t of objects(p['thresholds'])) {
      const v = num(t['value']);
      if (v === null) continue;
      if (str(t['op']) === 'lt') {
        n.change(`the “below ${v}” threshold is drawn as a plain threshold line`);
      }
      kept.push({
        value: v,
        tone:
          str(t['colorMode']) === 'warning'
            ? 'warn'
            : str(t['colorMode']) === 'ok'
              ? 'ok'
              : str(t['colorMode']) === 'custom'
                ? toneOfColour(str(t['lineColor']) || str(t['fillColor']))
                : 'alarm',
      });
    }
    return kept;
  }
  const values = str(p['thresholds'])
      .split(',')
      .map((s) => num(s.trim()))
      .filter((v): v is number => v !== null),
    colours = list(p['colors']).map(str);
  if (
    !values.length ||
    (p['colorValue'] !== true && p['colorBackground'] !== true && obj(p['gauge'])['show'] !== true)
  )
    return [];
  return [null, ...values].map((v, i) => ({
    value: v,
    tone: toneOfColour(colours[i] ?? ['#299c46', '#ed8128', '#d44a3a'][i] ?? '#d44a3a'),
  }));
}

const words = (html: string): string =>
  html
    .replace(/<(script|style)[\s\S]*?<\/\1\s*>/gi, '')
    .replace(/<br\s*\/?>|<\/(p|div|h\d|li|tr)>/gi, '\n')
    .replace(/<[^>]*>/g, '')
    .replace(/&nbsp;/g, ' ')
    .replace(/&lt;/g, '<')
    .replace(/&gt;/g, '>')
    .replace(/&quot;/g, '"')
    .replace(/&amp;/g, '&')
    .replace(/\n{3,}/g, '\n\n')
    .trim();

/** What stands in the place of a panel that could not be converted: it says so, and why. */
const placeholder = (p: Json, n: Notes, at: Partial<Panel>): Panel =>
  newPanel('text', 0, {
    ...at,
    title: str(p['title']),
    text: `**Not converted.** ${n.list.map((l) => l[0]!.toUpperCase() + l.slice(1)).join('. ')}.`,
  });

export function panel(
  given: Json,
  at: Partial<Panel>,
  inputs: ReadonlyMap<string, string>,
  n: Notes,
): Panel {
  const made = audited(modern(given), n, (p) => convert(p, at, inputs, n));
  // Copied after the audit, which would count the copy as a read of every option.
  return { ...made, transformations: JSON.parse(JSON.stringify(made.transformations)) as Json[] };
}

function convert(
  p: Json,
  at: Partial<Panel>,
  inputs: ReadonlyMap<string, string>,
  n: Notes,
): Panel {
  const type = str(p['type']) || 'graph',
    known = Object.hasOwn(TYPES, type) ? TYPES[type] : undefined;
  if (!known) {
    n.leave(
      known === null
        ? `there is no equivalent of panel type “${type}”${WHY_NOT[type] ? `; ${WHY_NOT[type]}` : ''}`
        : `panel type “${type.slice(0, 60)}” is not supported`,
    );
    return placeholder(p, n, at);
  }
  const mine = type === 'singlestat' && obj(p['gauge'])['show'] === true ? 'gauge' : known[0];
  if (known[1]) n.change(known[1]);
  const options = obj(p['options']),
    defaults = obj(obj(p['fieldConfig'])['defaults']),
    custom = obj(defaults['custom']),
    common: Partial<Panel> = {
      ...at,
      title: str(p['title']),
      description: str(p['description']),
      repeat: str(p['repeat']),
      repeatDown: str(p['repeatDirection']) === 'v',
      links: linksOf(p['links'], n),
    };
  if (mine === 'row' || mine === 'text')
    dismiss(p['targets'], p['fieldConfig'], p['mode'], p['content']);
  if (mine === 'row') return newPanel('row', 0, common);
  if (mine === 'text') {
    const mode = str(options['mode']) || str(p['mode']) || 'markdown',
      content = str(options['content']) || str(p['content']);
    if (mode === 'html' || /<\w+[^>]*>/.test(content)) {
      n.change('HTML is not rendered; its text was kept');
      return newPanel('text', 0, { ...common, text: words(content) });
    }
    if (mode === 'code')
      return newPanel('text', 0, { ...common, text: '```\n' + content + '\n```' });
    if (/!\[[^\]]*\]\(/.test(content)) n.change('external images are not loaded');
    return newPanel('text', 0, { ...common, text: content });
  }
  const source = sourceOf(p['datasource'], inputs);
  if (source && !['prometheus', 'tempo', 'loki'].includes(source) && source !== 'mixed') {
    n.leave(
      source === 'dashboard'
        ? 'it reuses the data of another panel'
        : `it uses an unsupported data source of type ${source}`,
    );
    return placeholder(p, n, at);
  }
  const asked = queries(p, n, inputs, source, mine);
  if (!asked.length) {
    n.leave('it has no PromQL query');
    return placeholder(p, n, at);
  }

  const made = newPanel(mine, 0, { ...common, queries: asked });
  if (isObject(p['alert'])) n.change('its alert rule is not converted');
  dismiss(p['alert']);
  if (mine === 'logs') return made;
  queryOptions(p, made, n);
  if (mine === 'heatmap') {
    made.unit =
      unitOf(obj(options['yAxis'])['unit'] || obj(p['yAxis'])['format'] || defaults['unit'], n) ??
      '';
    return made;
  }
  made.transformations = transformationsOf(p, n);
  noteTabularJoins(made, n);
  fieldDefaults(p, defaults, made, n);
  if (mine === 'timeseries') chartOptions(p, custom, made, n);
  else if (mine === 'table') tableOptions(p, made, n);
  else if (mine !== 'timeline') statOptions(p, made, n);
  // A bar chart of a table has one bar per row.
  if (type === 'barchart' && asked.some((q) => q.format === 'table')) made.rows = ROWS_MOST;
  looks(p, made, n);
  return made;
}

/** Grafana 11 joins each pair of tables separately, and a row only with its first match. */
function noteTabularJoins({ transformations, queries }: Panel, n: Notes): void {
  const isTabular = (t: Json): boolean =>
    ['joinByField', 'seriesToColumns'].includes(str(t['id'])) &&
    obj(t['options'])['mode'] === 'outerTabular';
  if (!transformations.some(isTabular)) return;
  if (queries.length > 2 || queries.some((q) => q.format !== 'table'))
    n.change(
      'the outer join gives one complete row per match; Grafana 11 gives a partial row per pair of tables',
    );
  else
    n.say(
      'a key that repeats in both tables gives every combination of its rows; Grafana 11 gives fewer',
    );
}

function fieldDefaults(p: Json, defaults: Json, made: Panel, n: Notes): void {
  const custom = obj(defaults['custom']),
    axis = obj(objects(p['yaxes'])[0]),
    { minValue, maxValue } = obj(p['gauge']),
    uncoloured =
      made.type === 'timeseries'
        ? (obj(custom['thresholdsStyle'])['mode'] ?? 'off') === 'off'
        : obj(p['options'])['colorMode'] === 'none';
  if (uncoloured) dismiss(defaults['thresholds']);
  const read = (id: string): unknown =>
    uncoloured && id === 'thresholds'
      ? undefined
      : ((id.startsWith('custom.') ? custom[id.slice(7)] : defaults[id]) ?? undefined);
  const {
    unit,
    decimals,
    min,
    max,
    thresholds: steps,
    texts,
    links,
    cell,
    noValue,
    draw,
    log,
    axisLabel,
    right: _side,
    ...rest
  } = {
    ...axisOf(axis, n),
    ...settingsOf(read, made, n),
  };
  // Grafana infers no unit, and a query may already have scaled its metric.
  made.unit = unit ?? unitOf(p['format'], n) ?? (made.queries.some((q) => q.traces) ? '' : 'plain');
  made.decimals = decimals ?? decimalsOf(p['decimals'] ?? axis['decimals']) ?? null;
  made.min = min ?? num(minValue);
  made.max = max ?? num(maxValue);
  made.thresholds = steps ?? thresholds(p, n);
  made.texts = [...(texts ?? []), ...legacyMappings(p, n)];
  made.cellLinks = links ?? [];
  made.noValue = noValue ?? '';
  made.draw = draw ?? 'lines';
  made.log = log ?? 0;
  made.axisLabel = axisLabel ?? '';
  if (made.type === 'table') made.cell = cell ?? 'plain';
  addOverride(made, EVERY_FIELD, Object.fromEntries(Object.entries(rest).filter(([, v]) => v)));
}
