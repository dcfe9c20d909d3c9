// Records which settings of a panel the importer reads, so that the report can list all others. Pure.
import type { Json, Notes } from './report.ts';

/** Space-separated paths. `*` is any part of one key, and a path includes everything below it. */
const paths = (text: string): RegExp =>
  new RegExp(
    `^(${text.trim().replace(/[.$]/g, '\\$&').replaceAll('*', '[^.]*').split(/\s+/).join('|')})(\\.|$)`,
  );

/** Layout, which `places` reads; Grafana's editor state; and what `modern` has copied. */
const BOOKKEEPING = paths(`
  id key gridPos span minSpan height maxPerRow panels collapse collapsed showTitle titleSize
  datasource libraryPanel pluginVersion editable error isNew renderer cacheTimeout queryCachingTTL
  scopedVars repeatIteration mappingTypes valueMaps.op y_formats x-axis y-axis grid.(left|right)*
  targets.(datasource|editorMode|key|metric|step|calculatedInterval|prometheusLink|errors)
  targets.(useBackend|disableTextWrap|fullMetaSearch|includeNullMetadata|filters.id)
  targets.(bucketAggs|metrics|timeField|dsType|target)
  transformations.options.(reduce|binary).reducer options.alertThreshold
  options.fieldOptions.(defaults|calcs|values|thresholds|mappings|overrides)
  options(-gauge)?.(valueOptions.)?(unit|decimals|stat|minValue|maxValue|thresholds|valueMappings)
  field.mappings.(id|op|options.*.index) field.thresholds.steps.index`);

/** Styling and resolution, which are always Belfry's own. They change no name, value, row or column. */
const STYLING = paths(`
  transparent hideTimeOverride *FontSize fontSize color(Prefix|Postfix) pageSize scroll tooltip
  linewidth fillGradient pointradius dashLength spaceLength steppedLine sparkline.(*Color|full)
  gauge.threshold* grid.threshold*Color xaxis.show yaxes.(show|decimals) yaxis.align*
  legend.(rightSide|sideWidth|sort*) cards color highlightCards [xy]Axis.show styles.(align|dateFormat)
  thresholds.(fill*|line*) targets.(intervalFactor|resolution)
  seriesOverrides.(linewidth|zindex|dashLength|spaceLength|hideTooltip|pointradius|steppedLine|fillGradient)
  options.(tooltip|orientation|justifyMode|wideLayout|text|sizing|m(in|ax)Viz*|namePlacement|code)
  options.(displayMode|showUnfilled|showThreshold*|percentChangeColorMode|cell(Height|Gap)|color)
  options.(pieType|rowHeight|colWidth|alignValue|showValue|wrapLogMessage|enable*|showTime|show*Labels)
  options.(exemplars.color|yAxis.axis(Placement|Width)|footer.(reducer|fields|enablePagination))
  options.legend.(placement|width|sort*|show|asTable|isVisible)
  field.(description|filterable|fieldMinMax|color.seriesBy)
  field.custom.(align|width|minWidth|filterable|inspect|wrap*|line(Width|Interpolation)|fillOpacity)
  field.custom.(gradientMode|pointSize|showPoints|bar*|hideFrom.tooltip|lineStyle.dash)
  field.custom.axis(Soft*|Width|GridShow|ColorMode|CenteredZero|BorderShow)`);

/** Settings that are not read, with the values at which Grafana behaves as Belfry does. */
const NEUTRAL = new Set(
  `xaxis.mode=time dataFormat=tsbuckets yBucketBound=auto yAxis.logBase=1 showHeader=true
  options.showHeader=true options.valueMode=color options.mergeValues=true options.dedupStrategy=none
  options.sortOrder=Descending options.rowsFrame.layout=auto options.filterValues.le=1e-9
  options.legend.showLegend=true options.legend.showLegend=false options.legend.displayMode=list
  targets.direction=backward field.unitScale=true field.custom.scaleDistribution.type=linear
  transformations.options.orderByMode=manual targets.mode=0
  thresholds.yaxis=left field.nullValueMode=connected`.split(/\s+/),
);

export const isStyling = (path: string): boolean => STYLING.test(path);

function matters(path: string, value: unknown): boolean {
  if (value == null || value === '' || path.endsWith('$$hashKey')) return false;
  if (
    value === false &&
    !/\b(show(Header)?|visible|unitScale|mergeValues)$/.test(path.replace('footer.show', ''))
  )
    return false;
  if (path.endsWith('.timeField') && value === 'Time') return false;
  return !BOOKKEEPING.test(path) && !STYLING.test(path) && !NEUTRAL.has(`${path}=${value}`);
}

/** Marks settings as handled: they are inactive in this panel, or a note already covers them. */
export function dismiss(...settings: unknown[]): void {
  JSON.stringify(settings);
}

/** Reads an enumeration and reports unsupported values. The first value is the default. */
export function choice<T extends string>(
  from: Json,
  key: string,
  supported: readonly T[],
  n: Notes,
): T {
  const value = from[key];
  if (supported.includes(value as T)) return value as T;
  if (value) n.change(`setting not converted: ${key} = ${JSON.stringify(value).slice(0, 40)}`);
  return supported[0]!;
}

/** Runs a conversion and reports each setting that it did not read. `convert` must not spread its input. */
export function audited<T>(panel: Json, n: Notes, convert: (panel: Json) => T): T {
  const read = new Map<object, Set<PropertyKey>>();
  const watch = (value: unknown): unknown =>
    typeof value !== 'object' || value === null
      ? value
      : new Proxy(value, {
          get(target, key) {
            read.set(target, (read.get(target) ?? new Set()).add(key));
            return watch(Reflect.get(target, key));
          },
        });
  const report = (parent: object, prefix: string): void => {
    for (const [key, value] of Object.entries(parent)) {
      const path = Array.isArray(parent) ? prefix : prefix ? `${prefix}.${key}` : key;
      if (typeof value === 'object' && value !== null) report(value, path);
      else if (
        !read.get(parent)?.has(key) &&
        matters(path.replace('fieldConfig.defaults', 'field'), value)
      )
        n.change(
          `setting not converted: ${path.slice(0, 100)} = ${JSON.stringify(value).slice(0, 40)}`,
        );
    }
  };
  const result = convert(watch(panel) as Json);
  if (!n.left) report(panel, '');
  return result;
}
