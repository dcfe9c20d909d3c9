// The schema with `elements` and `layout` (dashboard.grafana.app/v2…, what Grafana 13 exports) written as the classic one. Pure.
import { isObject, list, num, obj, objects, str, type Json } from './report.ts';

const COLUMNS = 24,
  ROW_HEIGHTS: Record<string, number> = { short: 5, standard: 9, tall: 14 };
const SORTS = [
  'disabled',
  'alphabeticalAsc',
  'alphabeticalDesc',
  'numericalAsc',
  'numericalDesc',
  'alphabeticalCaseInsensitiveAsc',
  'alphabeticalCaseInsensitiveDesc',
  'naturalAsc',
  'naturalDesc',
];
const VARIABLES: Record<string, string> = {
  QueryVariable: 'query',
  CustomVariable: 'custom',
  TextVariable: 'textbox',
  ConstantVariable: 'constant',
  DatasourceVariable: 'datasource',
  IntervalVariable: 'interval',
  AdhocVariable: 'adhoc',
  GroupByVariable: 'groupby',
};

/** The part with the elements: the file itself, or the `spec` of a resource. */
export function specOf(json: Json): Json | null {
  if (isObject(json['elements']) && isObject(json['layout'])) return json;
  const spec = obj(json['spec']);
  return isObject(spec['elements']) && isObject(spec['layout']) ? spec : null;
}

/** Plugins stand in `group` since v2beta1, in `kind` before. */
const pluginOf = (o: Json, general: string): string =>
  str(o['group']) || (str(o['kind']) === general ? '' : str(o['kind']));

function target(q: Json): Json {
  const spec = obj(q['spec']),
    query = obj(spec['query']),
    type = pluginOf(query, 'DataQuery') || str(obj(spec['datasource'])['type']);
  return {
    ...obj(query['spec']),
    refId: spec['refId'],
    hide: spec['hidden'],
    ...(type ? { datasource: { type } } : {}),
  };
}

function panel(element: Json): Json {
  const s = obj(element['spec']);
  if (str(element['kind']) === 'LibraryPanel')
    return { id: s['id'], title: s['title'], libraryPanel: s['libraryPanel'] };
  const group = obj(obj(s['data'])['spec']),
    asked = obj(group['queryOptions']),
    viz = obj(s['vizConfig']),
    look = obj(viz['spec']);
  return {
    id: s['id'],
    title: s['title'],
    description: s['description'],
    links: s['links'],
    transparent: s['transparent'],
    type: pluginOf(viz, 'VizConfig'),
    options: look['options'],
    fieldConfig: look['fieldConfig'],
    targets: objects(group['queries']).map(target),
    transformations: objects(group['transformations']).map((t) => ({
      ...obj(t['spec']),
      id: str(obj(t['spec'])['id']) || pluginOf(t, 'Transformation'),
    })),
    interval: asked['interval'],
    maxDataPoints: asked['maxDataPoints'],
    timeFrom: asked['timeFrom'],
    timeShift: asked['timeShift'],
  };
}

class Layout {
  readonly panels: Json[] = [];
  readonly notes = new Set<string>();
  private y = 0;
  constructor(private readonly elements: Json) {}

  private put(item: Json, at: { x: number; y: number; w: number; h: number }): void {
    const name = str(obj(item['element'])['name']),
      element = this.elements[name];
    if (!Object.hasOwn(this.elements, name) || !isObject(element)) {
      this.notes.add(`the layout references a missing element “${name.slice(0, 60)}”`);
      return;
    }
    this.conditional(item);
    const repeat = obj(item['repeat']);
    this.panels.push({
      ...panel(element),
      gridPos: at,
      ...(str(repeat['value'])
        ? { repeat: repeat['value'], repeatDirection: repeat['direction'] }
        : {}),
    });
  }
  private conditional(spec: Json): void {
    if (objects(obj(obj(spec['conditionalRendering'])['spec'])['items']).length)
      this.notes.add(
        'conditional rendering is not supported; these panels and rows are always shown',
      );
  }
  private header(spec: Json, title: string, collapsed: boolean): void {
    this.panels.push({
      type: 'row',
      title,
      collapsed,
      repeat: str(obj(spec['repeat'])['value']),
      panels: [],
      gridPos: { x: 0, y: this.y++, w: COLUMNS, h: 1 },
    });
  }

  add(layout: Json, depth = 0): void {
    const spec = obj(layout['spec']);
    if (depth > 8) return;
    switch (str(layout['kind'])) {
      case 'RowsLayout':
        for (const row of objects(spec['rows'])) {
          const s = obj(row['spec']);
          this.conditional(s);
          if (s['hideHeader'] !== true || str(obj(s['repeat'])['value']))
            this.header(s, str(s['title']), s['collapse'] === true);
          this.add(obj(s['layout']), depth + 1);
        }
        return;
      case 'TabsLayout':
        this.notes.add('tabs are converted to rows');
        for (const tab of objects(spec['tabs'])) {
          const s = obj(tab['spec']);
          this.conditional(s);
          this.header(s, str(s['title']), false);
          this.add(obj(s['layout']), depth + 1);
        }
        return;
      case 'AutoGridLayout': {
        const columns = Math.min(6, Math.max(1, Math.round(num(spec['maxColumnCount']) ?? 3))),
          w = Math.floor(COLUMNS / columns),
          h = ROW_HEIGHTS[str(spec['rowHeightMode'])] ?? ROW_HEIGHTS['standard']!,
          items = objects(spec['items']),
          top = this.y;
        items.forEach((item, i) => {
          this.put(obj(item['spec']), {
            x: (i % columns) * w,
            y: top + Math.floor(i / columns) * h,
            w,
            h,
          });
        });
        this.y = top + Math.ceil(items.length / columns) * h;
        return;
      }
      default: {
        const top = this.y;
        let bottom = top;
        const item = (s: Json, from: number): void => {
          const n = (k: string, low: number): number => Math.max(low, Math.round(num(s[k]) ?? low)),
            at = { x: n('x', 0), y: from + n('y', 0), w: n('width', 1), h: n('height', 1) };
          bottom = Math.max(bottom, at.y + at.h);
          this.put(s, at);
        };
        for (const i of objects(spec['items'])) {
          const s = obj(i['spec']);
          if (str(i['kind']) !== 'GridLayoutRow') {
            item(s, top);
            continue;
          }
          this.y = Math.max(bottom, top + Math.max(0, Math.round(num(s['y']) ?? 0)));
          this.header(s, str(s['title']), s['collapsed'] === true);
          bottom = this.y;
          const inside = this.y;
          for (const e of objects(s['elements'])) item(obj(e['spec']), inside);
        }
        this.y = bottom;
      }
    }
  }
}

function variable(v: Json): Json {
  const s = obj(v['spec']),
    kind = str(v['kind']),
    query = s['query'],
    asked = obj(obj(query)['spec']);
  const type = pluginOf(obj(query), 'DataQuery') || str(obj(s['datasource'])['type']);
  if (kind === 'SwitchVariable')
    return {
      name: s['name'],
      label: s['label'],
      type: 'custom',
      query: [s['enabledValue'], s['disabledValue']]
        .map((x) => str(x).replace(/,/g, '\\,'))
        .join(','),
      current: { value: s['current'] },
    };
  return {
    ...s,
    type: VARIABLES[kind] ?? kind,
    hide: str(s['hide']) === 'hideVariable' ? 2 : 0,
    sort: Math.max(0, SORTS.indexOf(str(s['sort']))),
    ...(kind === 'DatasourceVariable' ? { query: s['pluginId'] } : {}),
    ...(isObject(query)
      ? {
          query: str(asked['__legacyStringValue']) || asked,
          datasource: type ? { type } : undefined,
        }
      : {}),
  };
}

/** The classic form of it, and what the layout lost on the way. */
export function classicOf(spec: Json): { dashboard: Json; notes: string[] } {
  const layout = new Layout(obj(spec['elements'])),
    time = obj(spec['timeSettings']);
  layout.add(obj(spec['layout']));
  return {
    dashboard: {
      title: spec['title'],
      description: spec['description'],
      tags: list(spec['tags']),
      links: spec['links'],
      schemaVersion: 42,
      time: { from: time['from'], to: time['to'] },
      timezone: time['timezone'],
      refresh: time['autoRefresh'],
      annotations: { list: objects(spec['annotations']).map(annotation) },
      templating: { list: objects(spec['variables']).map(variable) },
      panels: layout.panels,
    },
    notes: [...layout.notes],
  };
}
const annotation = (a: Json): Json => {
  const s = obj(a['spec']);
  return { name: s['name'], enable: s['enable'], builtIn: s['builtIn'] === true ? 1 : 0 };
};
