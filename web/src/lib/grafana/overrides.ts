// What Grafana says of single series, columns and values, in our words: overrides, aliases and styles of every version. Pure.
import type { Link, Override, ValueText } from '../dash/looks.ts';
import type { Panel } from '../dash/model.ts';
import { safeLink } from '../dash/markdown.ts';
import type { Notes } from './report.ts';
import { list, num, obj, objects, str, type Json } from './report.ts';
import { slotOfColour, toneOfColour, unitOfGrafana } from './units.ts';

const regexOf = (s: string): boolean => /^\/.*\/[a-z]*$/s.test(s);
const short = (s: string): string => s.replace(/^custom\./, '').slice(0, 40);
// How something looks in Grafana and has no counterpart that matters: not worth a word in the report.
const SILENT =
  /^(custom\.(width|minWidth|align|cellOptions|displayMode|filterable|inspect|lineWidth|lineInterpolation|gradientMode|pointSize|showPoints|spanNulls|axisLabel|axisGridShow|axisColorMode|axisCenteredZero|barAlignment|hideFrom\.tooltip|fillBelowTo|wrapText)|description|filterable|noValue)$/;

function decimals(v: unknown): number | undefined {
  const n = num(v);
  return n === null || n < 0 ? undefined : Math.min(9, Math.round(n));
}

/** One property of an override; false when there is nothing like it here. */
function put(o: Override, id: string, value: unknown, n: Notes): boolean {
  switch (id) {
    case 'displayName':
      if (str(value).includes('${__')) return false;
      if (str(value)) o.name = str(value);
      return true;
    case 'unit': {
      const u = unitOfGrafana(str(value));
      if (u.note) n.change(u.note);
      if (u.unit) o.unit = u.unit;
      return true;
    }
    case 'decimals':
      o.decimals = decimals(value);
      return true;
    case 'color': {
      const colour = slotOfColour(str(obj(value)['fixedColor']));
      if (str(obj(value)['mode']) !== 'fixed' || !colour) return false;
      o.colour = colour;
      return true;
    }
    case 'custom.axisPlacement':
      if (str(value) === 'right') o.right = true;
      return true;
    case 'custom.stacking':
      // `group: false` is what an old "stack: false" became; a group of its own is not stacked with the others either.
      if (
        str(obj(value)['mode']) === 'none' ||
        !['A', ''].includes(String(obj(value)['group'] ?? ''))
      )
        o.apart = true;
      return true;
    case 'custom.drawStyle':
      o.draw = str(value) === 'bars' ? 'bars' : (o.draw ?? 'lines');
      return true;
    case 'custom.fillOpacity':
      if (o.draw !== 'bars') o.draw = (num(value) ?? 0) > 5 ? 'area' : 'lines';
      return true;
    case 'custom.lineStyle':
      if (str(obj(value)['fill']) === 'dash') o.dashed = true;
      return true;
    case 'custom.transform':
      if (str(value) === 'negative-Y') o.flip = true;
      return str(value) === 'negative-Y';
    case 'custom.hideFrom':
      if (obj(value)['viz'] === true) o.hidden = true;
      return true;
    case 'custom.hidden':
      if (value === true) o.hidden = true;
      return true;
    default:
      return SILENT.test(id);
  }
}
/** The letter a query has here; Grafana's ids may have gaps. */
const letter = (i: number): string => String.fromCharCode(65 + Math.max(0, i));
/** The name of a column: values are numbered by query, and not at all when there is one. */
const column = (name: string, refs: readonly string[]): string => {
  const ref = /^Value #(.+)$/.exec(name)?.[1];
  return ref === undefined || !refs.includes(ref)
    ? name
    : refs.length > 1
      ? `Value #${letter(refs.indexOf(ref))}`
      : 'Value';
};
const says = (o: Override): boolean => Object.keys(o).length > 2;

/** Overrides of Grafana 7 and later. What holds for everything is the panel's own. */
function present(p: Json, made: Panel, refs: readonly string[], n: Notes): void {
  for (const o of objects(obj(p['fieldConfig'])['overrides'])) {
    const matcher = obj(o['matcher']),
      id = str(matcher['id']),
      // Names are a text, or a list of them in a matcher that Grafana makes when a series is singled out.
      named = list(obj(matcher['options'])['names']).map(str),
      options = named.length ? named : [str(matcher['options'])],
      props = objects(o['properties']),
      everything =
        (id === 'byType' && options[0] === 'number') ||
        (id === 'byRegexp' && /^\/?\.\*\/?$/.test(options[0] ?? ''));
    if (everything) {
      const all: Override = { by: 'regex', match: '.*' };
      for (const prop of props) {
        const what = str(prop['id']);
        if (what === 'min' || what === 'max') made[what] = num(prop['value']);
        else if (!put(all, what, prop['value'], n))
          n.change(`override not converted: ${short(what)} for all fields`);
      }
      if (all.unit) made.unit = all.unit;
      if (all.decimals !== undefined) made.decimals = all.decimals;
      const { unit: _u, decimals: _d, ...rest } = all;
      if (says(rest)) made.overrides.push(rest);
      continue;
    }
    const by = ({ byName: 'name', byRegexp: 'regex', byFrameRefID: 'query' } as const)[id];
    // What Grafana itself adds while a series is singled out is no setting.
    if (id === 'byNames' && props.every((x) => str(x['id']) === 'custom.hideFrom')) continue;
    for (const given of options) {
      const query = refs.indexOf(given),
        match = by === 'query' ? letter(query) : by === 'name' ? column(given, refs) : given,
        one: Override = { by: by ?? 'name', match };
      for (const prop of props) {
        // A name for all series of a query is its legend, and may speak of their labels.
        if (by === 'query' && str(prop['id']) === 'displayName' && made.queries[query]) {
          made.queries[query]!.legend = str(prop['value']).replace(
            /\$\{__field\.labels\.(\w+)\}/g,
            '{{$1}}',
          );
          continue;
        }
        if (!by || !put(one, str(prop['id']), prop['value'], n))
          n.change(
            `override not converted: ${short(str(prop['id']))} for ${(given || id).slice(0, 60)}`,
          );
      }
      if (says(one)) made.overrides.push(one);
    }
  }
}

/** `graph` until Grafana 7: colours by alias, and overrides by alias. */
function graph(p: Json, made: Panel, n: Notes): void {
  for (const [alias, colour] of Object.entries(obj(p['aliasColors']))) {
    const slot = slotOfColour(str(colour));
    if (slot) made.overrides.push({ by: 'name', match: alias, colour: slot });
  }
  const right = unitOfGrafana(str(obj(objects(p['yaxes'])[1])['format'])).unit;
  for (const s of objects(p['seriesOverrides'])) {
    const alias = str(s['alias']),
      o: Override = { by: regexOf(alias) ? 'regex' : 'name', match: alias },
      lost: string[] = [];
    for (const [k, v] of Object.entries(s)) {
      if (k === 'yaxis') {
        if (num(v) === 2) {
          o.right = true;
          if (right) o.unit = right;
        }
      } else if (k === 'stack') o.apart = v === false || v === 'B' || undefined;
      else if (k === 'color') o.colour = slotOfColour(str(v)) || undefined;
      else if (k === 'transform' && v === 'negative-Y') o.flip = true;
      else if (k === 'dashes') o.dashed = v === true || undefined;
      else if (k === 'bars' && v === true) o.draw = 'bars';
      else if (k === 'fill') o.draw ??= (num(v) ?? 0) > 0 ? 'area' : 'lines';
      else if (k === 'hiddenSeries') o.hidden = v === true || undefined;
      else if (
        !/^(alias|\$.*|lines|linewidth|zindex|legend|nullPointMode|dashLength|spaceLength|hideTooltip|pointradius|points|steppedLine|fillGradient|fillBelowTo|bars)$/.test(
          k,
        )
      )
        lost.push(k);
    }
    for (const k of Object.keys(o) as (keyof Override)[]) if (o[k] === undefined) delete o[k];
    if (says(o)) made.overrides.push(o);
    if (lost.length)
      n.change(
        `series override not converted: ${alias.slice(0, 60)} (${lost.slice(0, 4).join(', ')})`,
      );
  }
}

/** Columns of `table` until Grafana 7. */
function styles(p: Json, made: Panel, refs: readonly string[], n: Notes): void {
  for (const s of objects(p['styles'])) {
    const pattern = str(s['pattern']),
      o: Override = regexOf(pattern)
        ? { by: 'regex', match: pattern }
        : { by: 'name', match: column(pattern, refs) };
    if (str(s['alias'])) o.name = str(s['alias']);
    if (str(s['type']) === 'hidden') o.hidden = true;
    if (str(s['type']) === 'number') {
      const u = unitOfGrafana(str(s['unit']));
      if (u.unit && u.unit !== 'count') o.unit = u.unit;
      if (u.note) n.change(u.note);
      o.decimals = decimals(s['decimals']);
      if (o.decimals === undefined) delete o.decimals;
      if (str(s['colorMode']) && list(s['thresholds']).length)
        n.change(`colors of column ${pattern.slice(0, 60)} are not converted`);
    }
    if (s['link'] === true) n.change(`links of column ${pattern.slice(0, 60)} are not converted`);
    if (says(o)) made.overrides.push(o);
  }
}

/** Transformations that only join, name, order or hide columns; the others are said. */
function transformations(p: Json, made: Panel, refs: readonly string[], n: Notes): void {
  for (const t of objects(p['transformations'])) {
    if (t['disabled'] === true) continue;
    const id = str(t['id']),
      o = obj(t['options']);
    const table = made.type === 'table';
    switch (id) {
      // Rows with the same labels are one row here anyway.
      case 'joinByField':
      case 'seriesToColumns':
      case 'merge':
      case 'labelsToFields':
      case 'timeSeriesTable':
        if (table) continue;
        break;
      case 'organize': {
        if (!table) break;
        const order = obj(o['indexByName']),
          names = obj(o['renameByName']),
          hidden = obj(o['excludeByName']);
        for (const c of new Set([
          ...Object.keys(names),
          ...Object.keys(hidden),
          ...Object.keys(order),
        ])) {
          const one: Override = { by: 'name', match: column(c, refs) };
          if (str(names[c])) one.name = str(names[c]);
          if (hidden[c] === true) one.hidden = true;
          const at = num(order[c]);
          if (at !== null && at >= 0) one.order = Math.min(1000, Math.round(at));
          if (says(one)) made.overrides.push(one);
        }
        continue;
      }
      case 'renameByRegex':
        made.overrides.push({
          by: 'regex',
          match: str(o['regex']),
          name: str(o['renamePattern']),
        });
        continue;
      case 'filterFieldsByName': {
        const include = list(obj(o['include'])['names']).map(str).filter(Boolean),
          exclude = list(obj(o['exclude'])['names']).map(str).filter(Boolean);
        if (!table || (!include.length && !exclude.length)) break;
        if (include.length) {
          const safe = include
            .map((s) => column(s, refs).replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'))
            .join('|');
          made.overrides.push({ by: 'regex', match: `/^(?!(?:${safe})$)/`, hidden: true });
        }
        for (const c of exclude)
          made.overrides.push({ by: 'name', match: column(c, refs), hidden: true });
        continue;
      }
      case 'sortBy':
        if (!table) break;
        n.say('rows are sorted by the first value; click a column header to sort by that column');
        continue;
    }
    n.change(`transformation not converted: ${id.slice(0, 40)}`);
  }
}

export function looks(p: Json, made: Panel, refs: readonly string[], n: Notes): void {
  // In Grafana's order: columns are named first, what is said of names comes after.
  transformations(p, made, refs, n);
  styles(p, made, refs, n);
  graph(p, made, n);
  present(p, made, refs, n);
}

/** Words in place of values: mappings since Grafana 7, with numbers for types before, valueMaps and rangeMaps of singlestat. */
export function textsOf(p: Json, defaults: Json, n: Notes): ValueText[] {
  const out: ValueText[] = [];
  const add = (from: unknown, to: unknown, text: unknown, colour: unknown = ''): void => {
    const none = /^(null|nan)$/i.test(String(from ?? '')),
      [low, high] = none ? [null, null] : [num(from), num(to)];
    if (!none && low === null && high === null) {
      if (str(text))
        n.change(
          `the value mapping “${str(text).slice(0, 40)}” is not converted: it matches a non-numeric value`,
        );
      return;
    }
    if (str(text) || str(colour))
      out.push({
        from: low,
        to: high,
        text: str(text),
        tone: str(colour) ? toneOfColour(str(colour)) : '',
      });
  };
  for (const m of objects(defaults['mappings'])) {
    const o = obj(m['options']),
      type = m['type'];
    if (type === 'value')
      for (const [v, r] of Object.entries(o)) add(v, v, obj(r)['text'], obj(r)['color']);
    else if (type === 'range') {
      const r = obj(o['result']);
      add(o['from'], o['to'], r['text'], r['color']);
    } else if (type === 'special') {
      const r = obj(o['result']);
      if (/null|nan|empty/.test(str(o['match']))) add('null', 'null', r['text'], r['color']);
    } else if (type === 'regex') n.change('regex value mappings are not converted');
    else if (num(type) === 1) add(m['value'], m['value'], m['text']);
    else if (num(type) === 2) add(m['from'], m['to'], m['text']);
  }
  if (num(p['mappingType']) !== 2)
    for (const m of objects(p['valueMaps'])) add(m['value'], m['value'], m['text']);
  if (num(p['mappingType']) !== 1)
    for (const m of objects(p['rangeMaps'])) add(m['from'], m['to'], m['text']);
  // What a singlestat has by itself says what an empty panel says here.
  return out.filter((t) => !(t.from === null && t.to === null && t.text === 'N/A'));
}

/** Links that lead somewhere from here; those into Grafana are said. */
export function linksOf(given: unknown, n: Notes): Link[] {
  const out: Link[] = [];
  for (const l of objects(given)) {
    const url = str(l['url']),
      title = str(l['title']);
    if (str(l['type']) === 'dashboards' || (!url && list(l['tags']).length)) {
      const tag = list(l['tags']).map(str).find(Boolean);
      out.push({
        title: title || tag || 'Dashboards',
        url: `/dash${tag ? '?tag=' + encodeURIComponent(tag) : ''}`,
      });
    } else if (/^https?:\/\//i.test(url) && safeLink(url.replace(/\$\{[^}]*\}|\$\w+/g, 'x')))
      out.push({ title, url });
    else n.change(`the link “${(title || url).slice(0, 60)}” points to Grafana and was skipped`);
  }
  return out;
}
