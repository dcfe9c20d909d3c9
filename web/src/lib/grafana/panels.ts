// One panel of Grafana's as one of ours. Pure.
import {
  newPanel,
  type Calc,
  type Panel,
  type PanelType,
  type Query,
  type Threshold,
} from '../dash/model.ts';
import { Notes, isObject, list, num, obj, objects, str, type Json } from './report.ts';
import { modern } from './older.ts';
import { linksOf, looks, textsOf } from './overrides.ts';
import { toneOfColour, unitOfGrafana } from './units.ts';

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
  'state-timeline': ['timeseries', 'states are shown as lines'],
  'status-history': ['timeseries', 'states are shown as lines'],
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
const CALCS: Record<string, Calc> = {
  last: 'last',
  lastNotNull: 'last',
  current: 'last',
  first: 'first',
  firstNotNull: 'first',
  mean: 'mean',
  avg: 'mean',
  min: 'min',
  max: 'max',
  sum: 'sum',
  total: 'sum',
  range: 'delta',
  delta: 'delta',
  diff: 'delta',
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
        : t;
  }
  const name = str(datasource),
    input = /^\$\{?(\w+)\}?$/.exec(name)?.[1];
  return (input && inputs.get(input)) || '';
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
): { asked: Query[]; refs: string[] } {
  const out: Query[] = [],
    refs: string[] = [],
    all = objects(p['targets']);
  for (const [i, t] of all.entries()) {
    const ref = str(t['refId']) || String.fromCharCode(65 + i),
      own = sourceOf(t['datasource'], inputs) || panelSource;
    if (own === '__expr__' || str(t['type']) === 'math' || str(t['type']) === 'reduce') {
      n.change(`query ${ref} references other queries; rewrite it as one PromQL expression`);
      continue;
    }
    if (own === 'tempo') {
      const expr = traceqlOf(t);
      if (expr) {
        refs.push(ref);
        out.push({ expr, legend: '', hidden: t['hide'] === true, traces: true });
      } else n.change(`query ${ref} is a Tempo query that does not return traces`);
      continue;
    }
    if (own === 'loki') {
      const expr = str(t['expr']).trim();
      if (expr) {
        refs.push(ref);
        out.push({
          expr: expr.replace(/\$\{?__auto\}?/g, '$__interval'),
          legend: str(t['legendFormat']),
          hidden: t['hide'] === true,
          logs: true,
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
    if (/\$__(timeFilter|timeGroup|org|user|name)\b|\$timeFilter\b/.test(expr))
      n.change(`query ${ref} uses an unsupported macro`);
    const legend = str(t['legendFormat']);
    refs.push(ref);
    out.push({
      expr: expr.replace(/\$\{?__auto_interval_(\w+)\}?/g, '$$$1'),
      legend: legend === '__auto' ? '' : legend,
      hidden: t['hide'] === true,
    });
    if (t['exemplar'] === true) n.say('exemplars are not supported on dashboards');
  }
  return { asked: out, refs };
}

function thresholds(
  p: Json,
  defaults: Json,
  type: PanelType,
  min: number | null,
  max: number | null,
  n: Notes,
): Threshold[] {
  const given = obj(defaults['thresholds']),
    steps = objects(given['steps']);
  if (steps.length) {
    const shown = str(obj(obj(defaults['custom'])['thresholdsStyle'])['mode']);
    if (type === 'timeseries' && (!shown || shown === 'off')) return [];
    let scale = (v: number): number => v;
    if (str(given['mode']) === 'percentage') {
      if (min === null || max === null) {
        n.change('percentage thresholds require a min and a max; they were skipped');
        return [];
      }
      scale = (v) => min + ((max - min) * v) / 100;
    }
    if (steps.length === 1 && steps[0]!['value'] == null) return [];
    return steps.map((s) => {
      const v = num(s['value']);
      return { value: v === null ? null : scale(v), tone: toneOfColour(str(s['color'])) };
    });
  }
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
  const p = modern(given),
    type = str(p['type']) || 'graph',
    known = Object.hasOwn(TYPES, type) ? TYPES[type] : undefined;
  if (!known) {
    n.leave(
      known === null
        ? `there is no equivalent of panel type “${type}”${WHY_NOT[type] ? `; ${WHY_NOT[type]}` : ''}`
        : `panel type “${type.slice(0, 60)}” is not supported`,
    );
    return placeholder(p, n, at);
  }
  let [mine] = known;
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
  const { asked, refs } = queries(p, n, inputs, source);
  if (!asked.length) {
    n.leave('it has no PromQL query');
    return placeholder(p, n, at);
  }

  const axis = obj(objects(p['yaxes'])[0]),
    unit = unitOfGrafana(
      str(defaults['unit']) ||
        str(axis['format']) ||
        (type === 'singlestat' ? str(p['format']) : '') ||
        (type === 'heatmap'
          ? str(obj(p['yAxis'])['format']) || str(obj(options['yAxis'])['unit'])
          : ''),
    );
  if (unit.note) n.change(unit.note);
  const made = newPanel(mine, 0, {
    ...common,
    queries: asked,
    unit: unit.unit,
    interval: /^\d+(ms|s|m|h|d|w)$/.test(str(p['interval'])) ? str(p['interval']) : '',
  });
  const places = num(defaults['decimals']) ?? num(p['decimals']) ?? num(axis['decimals']);
  made.decimals = places === null || places < 0 ? null : Math.min(9, Math.round(places));
  made.min = num(defaults['min']) ?? num(axis['min']) ?? num(obj(p['gauge'])['minValue']);
  made.max = num(defaults['max']) ?? num(axis['max']) ?? num(obj(p['gauge'])['maxValue']);

  if (mine === 'timeseries') {
    const style = str(custom['drawStyle']),
      bars = style === 'bars' || p['bars'] === true,
      fill = num(custom['fillOpacity']) ?? (type === 'graph' ? (num(p['fill']) ?? 1) * 10 : 0),
      stacking = str(obj(custom['stacking'])['mode']);
    made.draw = bars ? 'bars' : fill > 5 ? 'area' : 'lines';
    made.stack = stacking === 'normal' || stacking === 'percent' || p['stack'] === true;
    made.share = stacking === 'percent' || (p['stack'] === true && p['percentage'] === true);
    if (style === 'points') n.change('points are drawn as lines');
    if (str(obj(custom['scaleDistribution'])['type']) === 'log' || (num(axis['logBase']) ?? 1) > 1)
      n.change('the axis is linear, not logarithmic');
    const legend = obj(options['legend']),
      old = obj(p['legend']);
    made.legend =
      legend['showLegend'] === false ||
      str(legend['displayMode']) === 'hidden' ||
      (type === 'graph' && old['show'] === false)
        ? 'none'
        : str(legend['displayMode']) === 'table' || old['alignAsTable'] === true
          ? 'table'
          : 'list';
  } else {
    const calc =
      list(obj(options['reduceOptions'])['calcs']).map(str)[0] ?? str(p['valueName']) ?? '';
    if (calc && !Object.hasOwn(CALCS, calc))
      n.change(`the calculation “${calc}” is not supported; showing the last value`);
    made.calc = Object.hasOwn(CALCS, calc) ? CALCS[calc]! : type === 'singlestat' ? 'mean' : 'last';
    made.spark =
      type === 'singlestat'
        ? obj(p['sparkline'])['show'] === true
        : str(options['graphMode']) !== 'none';
    if (obj(options['reduceOptions'])['values'] === true)
      n.change('one value per series is shown, not all rows');
    if (type === 'singlestat' && obj(p['gauge'])['show'] === true) {
      mine = 'gauge';
      made.type = 'gauge';
    }
    // A word behind a number without a unit is its unit.
    const behind = str(p['postfix']).trim(),
      bare = made.unit === '' || made.unit === 'none' || made.unit === 'count';
    if (behind && bare && behind.length <= 24) made.unit = `suffix:${behind}`;
    for (const side of ['prefix', 'postfix'])
      if (str(p[side]).trim() && !(side === 'postfix' && made.unit === `suffix:${behind}`))
        n.change(`the prefix or suffix “${str(p[side]).slice(0, 40)}” was skipped`);
  }
  made.thresholds = thresholds(p, defaults, mine, made.min, made.max, n);
  if (mine === 'stat' && str(options['colorMode']) === 'none') made.thresholds = [];
  made.texts = textsOf(p, defaults, n);
  looks(p, made, refs, n);
  extras(p, defaults, n);
  return made;
}

function extras(p: Json, defaults: Json, n: Notes): void {
  if (objects(defaults['links']).length) n.change('data links are not converted');
  if (isObject(p['alert'])) n.change('its alert rule is not converted');
  if (str(p['timeFrom']) || str(p['timeShift']))
    n.change('the panel time override is not converted; the dashboard time range applies');
  if (p['transparent'] === true) n.say('transparent backgrounds are not supported');
  if (num(p['maxDataPoints']) !== null)
    n.say('max data points is ignored; the panel width sets the resolution');
}
