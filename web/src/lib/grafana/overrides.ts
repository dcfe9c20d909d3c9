// What Grafana says of single series, columns and values, in our words: overrides, aliases and styles of every version. Pure.
import { regex, type Override } from '../dash/looks.ts';
import type { Panel } from '../dash/model.ts';
import { escapeRegex } from '../parse/promql.ts';
import { strings } from '../frames/options.ts';
import { choice, dismiss, isStyling } from './audit.ts';
import {
  PROPERTIES,
  anchored,
  decimalsOf,
  defined,
  legacyMappings,
  settingsOf,
  unitOf,
  type Settings,
} from './fields.ts';
import { linksOf } from './links.ts';
import { list, num, obj, objects, str, type Json, type Notes } from './report.ts';
import { slotOfColour, toneOfColour } from './units.ts';

type Matcher = Pick<Override, 'by' | 'match'>;
const byAlias = (match: string): Matcher => ({
  by: /^\/.*\/[a-z]*$/s.test(match) ? 'regex' : 'name',
  match,
});
const anyOf = (names: readonly string[]): string => `(?:${names.map(escapeRegex).join('|')})$`;
export const EVERY_FIELD: Matcher = { by: 'regex', match: '.*' };

export function addOverride(made: Panel, matcher: Matcher, settings: Settings): void {
  if (Object.keys(defined(settings)).length)
    made.overrides.push({ ...matcher, ...defined(settings) });
}

function matchersOf({ id, options }: Json, renames: boolean): Matcher[] | null {
  const match = str(options),
    { names, mode, reducer } = obj(options);
  switch (id) {
    case 'byName':
      return [{ by: 'name', match }];
    case 'byFrameRefID':
      return [{ by: 'query', match }];
    case 'byType':
      return [{ by: 'type', match: match === 'frame' ? 'trend' : match }];
    case 'byValue':
      return reducer === 'allIsZero' || reducer === 'allIsNull'
        ? [{ by: 'values', match: reducer === 'allIsZero' ? '0' : 'null' }]
        : null;
    case 'byNames':
      return mode === 'exclude'
        ? [{ by: 'regex', match: `/^(?!${anyOf(strings(names))}).*/` }]
        : strings(names).map((name) => ({ by: 'name', match: name }));
    case 'byRegexp': {
      // Belfry renames only the matched part, so the pattern must cover the whole name.
      const pattern = regex(anchored(match));
      return (
        pattern && [
          {
            by: 'regex',
            match: renames ? `/^.*(?:${pattern.source}).*/${pattern.flags}` : anchored(match),
          },
        ]
      );
    }
    default:
      return null;
  }
}

/** Overrides of Grafana 7 and later. */
function present(p: Json, made: Panel, n: Notes): void {
  const group =
    obj(obj(obj(obj(p['fieldConfig'])['defaults'])['custom'])['stacking'])['group'] ?? 'A';
  for (const o of objects(obj(p['fieldConfig'])['overrides'])) {
    const matcher = obj(o['matcher']),
      target = (str(matcher['options']) || str(matcher['id'])).slice(0, 60),
      properties = new Map(objects(o['properties']).map((x) => [str(x['id']), x['value'] ?? null])),
      matchers = matchersOf(matcher, properties.has('displayName'));
    dismiss(matcher['options']);
    if (o['__systemRef'] === 'hideSeriesFrom') {
      n.change('series that were deselected in the legend are shown');
      dismiss(o);
      continue;
    }
    const settings = settingsOf((id) => properties.get(id), made, n);
    for (const [id, value] of properties) {
      if (
        matchers &&
        Object.hasOwn(PROPERTIES, id) &&
        !(id === 'thresholds' && made.type === 'timeseries')
      )
        continue;
      dismiss(value);
      // `group: false` is what an old "stack: false" became.
      const stack = obj(value)['mode'] !== 'none' && (obj(value)['group'] ?? 'A');
      if (matchers && id === 'custom.stacking') {
        settings.apart = stack !== group;
        if (!stack || (made.stack && stack === group)) continue;
      }
      if (!isStyling(`field.${id}`))
        n.change(`override not converted: ${id.replace('custom.', '').slice(0, 40)} for ${target}`);
    }
    for (const one of matchers ?? []) addOverride(made, one, settings);
  }
}

export const axisOf = (axis: Json, n: Notes): Settings => {
  const base = num(axis['logBase']) ?? 1;
  return defined({
    unit: unitOf(axis['format'], n),
    min: num(axis['min']) ?? undefined,
    max: num(axis['max']) ?? undefined,
    log: base <= 1 ? undefined : base === 2 ? 2 : 10,
    axisLabel: str(axis['label']) || undefined,
  });
};

/** `graph` until Grafana 7: colours by alias, and overrides by alias. */
function graph(p: Json, made: Panel, n: Notes): void {
  for (const [match, colour] of Object.entries(obj(p['aliasColors'])))
    addOverride(made, { by: 'name', match }, { colour: slotOfColour(str(colour)) || undefined });
  const right = obj(objects(p['yaxes'])[1]);
  dismiss(right);
  for (const s of objects(p['seriesOverrides'])) {
    const { stack, bars, fill, lines, points } = s,
      line = fill === undefined && lines !== true ? undefined : num(fill) ? 'area' : 'lines';
    if (stack && !(made.stack && stack === true))
      n.change(`override not converted: stacking for ${str(s['alias']).slice(0, 60)}`);
    addOverride(made, byAlias(str(s['alias'])), {
      ...(num(s['yaxis']) === 2 ? { right: true, ...axisOf(right, n) } : {}),
      apart: stack === false || stack === 'B' || undefined,
      colour: slotOfColour(str(s['color'])) || undefined,
      flip: choice(s, 'transform', ['', 'negative-Y'], n) !== '' || undefined,
      dashed: s['dashes'] === true || undefined,
      draw: bars === true ? 'bars' : points === true && lines === false ? 'points' : line,
      hidden: s['hiddenSeries'] === true || undefined,
      unlisted: s['legend'] === false || undefined,
    });
  }
  for (const [key, match] of [
    ['hideZero', '0'],
    ['hideEmpty', 'null'],
  ] as const)
    if (obj(p['legend'])[key] === true)
      addOverride(made, { by: 'values', match }, { unlisted: true });
}

/** Columns of `table` until Grafana 7. The first matching style wins. */
function styles(p: Json, made: Panel, n: Notes): void {
  const all = objects(p['styles']);
  for (const [i, s] of [...all.entries()].reverse()) {
    const type = choice(s, 'type', ['string', 'number', 'date', 'hidden'], n),
      earlier = all.slice(0, i).map((other) => str(other['pattern'])),
      limits = list(s['thresholds']).flatMap((t) => num(t) ?? []),
      colours = strings(s['colors']),
      texts = legacyMappings(s, n),
      url = str(s['linkUrl']).replace(
        /\$\{__cell(?:_(\d+))?(?::\w+)?\}|\$__cell(?:_(\d+))?/g,
        (_, a, b) => `\${__${(a ?? b) ? `data.fields[${a ?? b}]` : 'value.raw'}}`,
      );
    dismiss(s['unit'], s['decimals'], s['linkTooltip'], s['linkTargetBlank']);
    addOverride(
      made,
      byAlias(s['pattern'] === '/.*/' ? `/^(?!${anyOf(earlier)}).*/` : str(s['pattern'])),
      {
        name: str(s['alias']) || undefined,
        hidden: type === 'hidden' || undefined,
        unit: type === 'date' ? 'date_ms' : type === 'number' ? unitOf(s['unit'], n) : undefined,
        decimals: type === 'number' ? decimalsOf(s['decimals']) : undefined,
        texts: type === 'string' && texts.length ? texts : undefined,
        links: s['link'] === true ? linksOf([{ title: s['linkTooltip'], url }], n) : undefined,
        ...(s['colorMode'] && limits.length
          ? {
              cell: 'colour',
              thresholds: [null, ...limits].map((value, k) => ({
                value,
                tone: toneOfColour(colours[k] ?? ''),
              })),
            }
          : {}),
      },
    );
  }
}

export function looks(p: Json, made: Panel, n: Notes): void {
  styles(p, made, n);
  graph(p, made, n);
  present(p, made, n);
}
