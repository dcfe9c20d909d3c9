// What Grafana displays for a panel, according to its @grafana/data package: transformations, field names,
// overrides, reducers, value mappings and units. The package lacks the data sources, the migration of legacy
// panels and three transformations. Those are modeled here, so they are not checked independently.
import { createRequire } from 'node:module';
import { synthesize } from './synthetic.ts';

// biome-ignore lint/suspicious/noExplicitAny: Grafana's package and JSON are not available to the type checker
export type Untyped = any;

Object.assign(
  globalThis,
  { window: {} },
  globalThis.navigator ? {} : { navigator: { languages: ['en-US'] } },
);
const load = createRequire(`${process.env['GRAFANA_PACKAGES']}/`),
  grafana = load('@grafana/data'),
  { lastValueFrom } = load('rxjs');
const theme = grafana.createTheme(),
  replaceVariables = (text: string, scope: Untyped): string =>
    text.replace(/\$\{__field\.labels\.(\w+)\}/g, (whole, name) =>
      scope?.__dataContext ? (scope.__dataContext.value.field.labels?.[name] ?? '') : whole,
    );
grafana.standardTransformersRegistry.setInit(() =>
  [...new Set<Untyped>(Object.values(grafana.standardTransformers))].map((t) => ({
    id: t.id,
    name: t.id,
    aliasIds: t.aliasIds,
    transformation: t,
  })),
);
const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() =>
  'displayName unit decimals min max mappings noValue custom.hidden custom.hideFrom'
    .split(' ')
    .map((id) => ({
      id,
      name: id,
      path: id.replace('custom.', ''),
      isCustom: id.startsWith('custom.'),
      process:
        id === 'displayName' ? grafana.displayNameOverrideProcessor : (value: unknown) => value,
      settings: { expandTemplateVars: true },
      shouldApply: (f: Untyped) =>
        f.type !== 'time' || id === 'displayName' || id.startsWith('custom.'),
    })),
);

const field = (name: string, type: string, values: unknown[], more = {}): Untyped => ({
    name,
    type,
    values,
    config: {},
    ...more,
  }),
  frame = (refId: string, fields: Untyped[]): Untyped => ({
    refId,
    fields,
    length: fields[0]?.values.length ?? 0,
  }),
  spread = (records: Untyped[]): Untyped[] =>
    [...new Set(records.flatMap((r) => Object.keys(r).sort()))].map((key) =>
      field(
        key,
        'string',
        records.map((r) => r[key]),
      ),
    );

function query(panel: Untyped): Untyped[] {
  const targets = panel.targets
      .map((t: Untyped, i: number) => ({ refId: String.fromCharCode(65 + i), ...t }))
      .filter((t: Untyped) => t.expr?.trim() && !t.hide),
    tables = targets.filter((t: Untyped) => t.format === 'table');
  return [...targets.filter((t: Untyped) => !tables.includes(t)), ...tables].flatMap((t) => {
    const expr = t.expr.trim(),
      loki = (t.datasource ?? panel.datasource)?.type === 'loki',
      instant = loki ? t.queryType === 'instant' : t.instant,
      format = t.legendFormat ?? '',
      { series, lines } = synthesize(
        expr,
        format,
        JSON.stringify(panel.transformations ?? []),
        loki && expr[0] === '{' ? 'lines' : instant ? 'instant' : 'range',
      );
    if (lines)
      return frame(t.refId, [
        field(
          'labels',
          'other',
          lines.map((l) => l.labels),
        ),
        field(
          'Time',
          'time',
          lines.map((l) => Math.round(Number(l.timeNs) / 1e6)),
        ),
        field(
          'Line',
          'string',
          lines.map((l) => l.text),
        ),
        field(
          'tsNs',
          'string',
          lines.map((l) => l.timeNs),
        ),
        field(
          'id',
          'string',
          lines.map((l, i) => `${l.timeNs}_${t.refId}${i}`),
        ),
      ]);
    if (loki ? instant : tables.includes(t)) {
      const rows = series
        .flatMap((s) => s.values.map(([time, v]) => ({ time, v, labels: s.metric })))
        .sort((a, b) => a.time - b.time);
      return frame(t.refId, [
        field(
          'Time',
          'time',
          rows.map((r) => r.time * 1000),
        ),
        ...spread(rows.map((r) => r.labels)),
        field(
          loki || tables.length > 1 ? `Value #${t.refId}` : 'Value',
          'number',
          rows.map((r) => Number(r.v)),
        ),
      ]);
    }
    return series.map(({ metric: labels, values }) => {
      const { __name__: name = '', ...rest } = labels,
        full = name + grafana.formatLabels(rest),
        automatic = full ? name && grafana.formatLabels(labels) : expr,
        displayNameFromDS =
          format === '__auto'
            ? automatic
            : format
              ? format.replace(
                  /\{\{\s*(.+?)\s*\}\}/g,
                  (_: string, key: string) => labels[key] ?? '',
                )
              : full || expr;
      return frame(t.refId, [
        field(
          'Time',
          'time',
          values.map(([s]) => s * 1000),
        ),
        field(
          name || 'Value',
          'number',
          values.map(([, v]) => Number(v)),
          { labels, config: { displayNameFromDS } },
        ),
      ]);
    });
  });
}

export const MODELED: Record<string, (frames: Untyped[], options: Untyped) => Untyped[]> = {
  extractFields: (frames, { source, replace, keepTime }) =>
    frames.map((f) =>
      frame(f.refId, [
        ...f.fields.filter((x: Untyped) => !replace || (keepTime && x.type === 'time')),
        ...spread(f.fields.find((x: Untyped) => x.name === source)?.values ?? []),
      ]),
    ),
  timeSeriesTable: (frames, options) =>
    [...new Set(frames.map((f) => f.refId))].map((ref) => {
      const series = frames.filter((f) => f.refId === ref).map((f) => f.fields[1]),
        stat = options[ref]?.stat ?? 'lastNotNull';
      return frame(ref, [
        ...spread(series.map((s) => s.labels)),
        field(
          `Trend #${ref}`,
          'number',
          series.map((s) => grafana.reduceField({ field: s, reducers: [stat] })[stat]),
        ),
      ]);
    }),
  // Only for series with a single label.
  joinByLabels(frames, { value }) {
    const series = frames.map((f) => f.fields[1]),
      names = [...new Set(series.map((s) => s.labels[value]))];
    return [
      frame(
        '',
        names.map((name) =>
          field(
            name,
            'number',
            series.flatMap((s) => (s.labels[value] === name ? s.values : [])),
          ),
        ),
      ),
    ];
  },
};

function migrate(p: Untyped): Untyped {
  if (p.type === 'graph') {
    const overrides = (p.seriesOverrides ?? [])
      .filter((s: Untyped) => s.yaxis === 2)
      .map((s: Untyped) => ({
        matcher: { id: s.alias.startsWith('/') ? 'byRegexp' : 'byName', options: s.alias },
        properties: [{ id: 'unit', value: p.yaxes[1].format }],
      }));
    const calcs = ['min', 'max', 'avg', 'current', 'total'].filter(
      (id) => p.legend?.values && p.legend[id],
    );
    return {
      ...p,
      type: 'timeseries',
      options: { legend: { calcs } },
      fieldConfig: { defaults: { unit: p.yaxes?.[0].format, decimals: p.decimals }, overrides },
    };
  }
  if (p.type !== 'singlestat') return p;
  const mappings =
      p.mappingType === 2
        ? p.rangeMaps
            .map((m: Untyped) => ({
              type: 'range',
              options: { from: Number(m.from), to: Number(m.to), result: m },
            }))
            .filter((m: Untyped) => !Number.isNaN(m.options.from))
        : (p.valueMaps ?? []).map((m: Untyped) => ({ type: 'value', options: { [m.value]: m } })),
    named = p.valueName === 'name';
  return {
    ...p,
    options: {
      textMode: named ? 'name' : 'auto',
      reduceOptions: {
        calcs: [grafana.fieldReducers.get(named ? 'mean' : (p.valueName ?? 'mean')).id],
      },
    },
    fieldConfig: { defaults: { unit: p.format, decimals: p.decimals, mappings } },
  };
}

/** A table's header and rows, or one row per stat or series that starts with its name. */
export async function expected(given: Untyped): Promise<string[][]> {
  const panel = migrate(structuredClone(given)),
    options = panel.options ?? {},
    fieldConfig = { defaults: {}, overrides: [], ...panel.fieldConfig },
    context = { fieldConfig, fieldConfigRegistry, replaceVariables, theme, timeZone: 'utc' };
  let data = query(panel);
  for (const t of panel.transformations ?? []) {
    if (t.disabled) continue;
    if (!MODELED[t.id]) grafana.standardTransformersRegistry.get(t.id); // throws if unknown
    data =
      MODELED[t.id]?.(data, t.options) ??
      (await lastValueFrom(grafana.transformDataFrame([t], data)));
  }
  data = grafana.applyFieldOverrides({ ...context, data });
  const nameOf = (f: Untyped, owner: Untyped): string =>
      grafana.getFieldDisplayName(f, owner, data),
    text = (f: Untyped, value: unknown): string => grafana.formattedValueToString(f.display(value));
  if (panel.type === 'table') {
    let table = data[options.frameIndex] ?? data[0];
    if (!table?.length) return [];
    const names = table.fields.map((f: Untyped) => nameOf(f, table)),
      sort = options.sortBy?.[0],
      visible = (_: unknown, i: number): boolean => !table.fields[i].config.custom?.hidden;
    if (names.includes(sort?.displayName)) {
      // The table panel sorts missing numbers as the lowest.
      const key = table.fields[names.indexOf(sort.displayName)],
        values = key.values.map(
          (v: unknown) => v ?? (key.type === 'number' ? -Number.MAX_VALUE : ''),
        ),
        sorted = grafana.sortDataFrame(
          { ...table, fields: [{ ...key, values }, ...table.fields] },
          0,
          sort.desc,
        );
      table = frame('', sorted.fields.slice(1));
    }
    return [
      names.filter(visible),
      ...Array.from({ length: table.length }, (_, i) =>
        table.fields.filter(visible).map((f: Untyped) => text(f, f.values[i])),
      ),
    ];
  }
  if (['timeseries', 'state-timeline', 'status-history'].includes(panel.type))
    return data.flatMap((owner) =>
      owner.fields
        .filter((f: Untyped) => f.type === 'number' && !f.config.custom?.hideFrom?.viz)
        .map((f: Untyped) => {
          const reducers = (options.legend?.calcs ?? []).map(
              (id: string) => grafana.fieldReducers.get(id).id,
            ),
            legend = reducers.map(
              (id: string) => grafana.reduceField({ field: f, reducers: [id] })[id],
            );
          return [nameOf(f, owner), ...[...f.values, ...legend].map((v) => text(f, v))];
        }),
    );
  return grafana
    .getFieldDisplayValues({
      ...context,
      data,
      reduceOptions: { calcs: ['lastNotNull'], ...options.reduceOptions },
    })
    .map(({ display }: Untyped) => [
      display.title ?? '',
      options.textMode === 'name' ? display.title : grafana.formattedValueToString(display),
    ]);
}
