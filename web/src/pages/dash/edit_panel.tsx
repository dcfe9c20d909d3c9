// The drawer of one panel: its preview on top, then queries and looks; every change is on the page at once and can be undone.
import {
  CALCS,
  LEGENDS,
  PANEL_TYPES,
  TEXT_MODES,
  TYPE_WORDS,
  type Calc,
  type Panel,
  type Threshold,
} from '../../lib/dash/model.ts';
import { DRAWS, TONES } from '../../lib/dash/looks.ts';
import { CALC_WORDS } from '../../lib/dash/reduce.ts';
import { isUnit, UNITS, UNIT_WORDS_LONG, type Unit } from '../../lib/units.ts';
import type { Values } from '../../lib/dash/vars.ts';
import { Ico } from '../../parts/icon.tsx';
import { later } from '../../parts/later.tsx';
import { Seg } from '../../parts/seg.tsx';
import type { Draft } from './draft.ts';
import { Links, Overrides, Texts } from './edit_looks.tsx';
import { Queries } from './edit_queries.tsx';
import { Transformations } from './edit_transformations.tsx';
import { Area, Check, NumberField, Select, Text } from './fields.tsx';
import { PanelView } from './panel.tsx';

const EditPxl = later(() => import('./edit_pxl.tsx'));

const DRAW_WORDS = { lines: 'Lines', area: 'Area', bars: 'Bars', points: 'Points' } as const,
  LEGEND_WORDS = { list: 'List', table: 'Table', none: 'None' } as const;
const TONE_CHOICE = {
  ok: 'OK',
  warn: 'warning',
  alarm: 'critical',
  info: 'info',
  none: 'neutral',
} as const;

export default function EditPanel({
  draft,
  id,
  values,
  onClose,
}: {
  draft: Draft;
  id: number;
  values: Values | null;
  onClose: () => void;
}) {
  const d = draft.d.value,
    p = d.panels.find((x) => x.id === id);
  if (!p) return null;
  const set = (change: Partial<Panel>, group = ''): void => draft.changePanel(id, change, group);
  const asks = p.type !== 'text' && p.type !== 'row' && p.type !== 'pxl',
    one = p.type === 'stat' || p.type === 'gauge' || p.type === 'bargauge';
  return (
    <aside
      class="drawer"
      aria-label={`Edit ${p.type === 'row' ? 'row' : 'panel'} ${p.title}`}
      key={id}
    >
      <div class="sec-h drawer-h">
        <span class="cut">
          {p.type === 'row' ? 'Row' : 'Panel'} {p.title && `“${p.title}”`}
        </span>
        <span class="grow" />
        <button type="button" class="ctl sm primary" onClick={onClose}>
          Done
        </button>
      </div>
      {p.type !== 'row' && (
        <div class="preview">
          <PanelView
            p={p}
            values={values}
            scope={{}}
            title={d.title}
            uid={`preview-${id}`}
            actions={{ always: true }}
          />
        </div>
      )}
      <div class="drawer-b">
        {p.type !== 'row' && (
          <Select
            label="Type"
            value={p.type}
            options={PANEL_TYPES.filter((t) => t !== 'row').map((t) => [t, TYPE_WORDS[t]] as const)}
            onPick={(type) =>
              set({
                type,
                ...(type === 'logs' && !p.queries.some((q) => q.logs)
                  ? { queries: [{ expr: '{}', legend: '', hidden: false, logs: true }] }
                  : type !== 'text' && type !== 'pxl' && !p.queries.length
                    ? { queries: [{ expr: '', legend: '', hidden: false }] }
                    : {}),
              })
            }
          />
        )}
        <Text
          label="Title"
          value={p.title}
          most={200}
          placeholder="May contain $variables"
          onInput={(title) => set({ title }, 'title')}
        />
        {asks && <Queries p={p} set={set} />}
        {p.type === 'pxl' && <EditPxl query={p.pxl} onChange={(pxl) => set({ pxl })} />}
        {p.type === 'text' && (
          <Area
            label="Text"
            mono
            rows={12}
            value={p.text}
            hint="Markdown without HTML: headings, lists, tables, `code`, **strong**, links"
            onInput={(text) => set({ text }, 'text')}
          />
        )}
        {asks && (
          <section class="drawer-s" aria-label="Display">
            <h3 class="h2">Display</h3>
            {p.type === 'timeseries' && (
              <div class="fld">
                <span class="label">Style</span>
                <div class="prow wrap">
                  <Seg
                    label="Style"
                    value={p.draw}
                    options={DRAWS.map((x) => [x, DRAW_WORDS[x]] as const)}
                    onPick={(draw) => set({ draw })}
                  />
                  <Check label="stacked" on={p.stack} onPick={(stack) => set({ stack })} />
                  <Check
                    label="logarithmic"
                    on={p.log > 0}
                    onPick={(on) => set({ log: on ? 10 : 0 })}
                  />
                  {p.stack && (
                    <Check
                      label="normalize to 100 %"
                      on={p.share}
                      onPick={(share) => set({ share })}
                    />
                  )}
                </div>
              </div>
            )}
            {p.type === 'timeseries' && (
              <div class="fld">
                <span class="label">Legend</span>
                <Seg
                  label="Legend"
                  value={p.legend}
                  options={LEGENDS.map((x) => [x, LEGEND_WORDS[x]] as const)}
                  onPick={(legend) => set({ legend })}
                />
              </div>
            )}
            {one && (
              <Select
                label="Value"
                value={p.calc}
                options={CALCS.map((c) => [c, CALC_WORDS[c]] as readonly [Calc, string])}
                onPick={(calc) => set({ calc })}
              />
            )}
            {p.type === 'stat' && (
              <Check label="show sparkline" on={p.spark} onPick={(spark) => set({ spark })} />
            )}
            {p.type === 'stat' && (
              <Select
                label="Text mode"
                value={p.textMode}
                options={TEXT_MODES.map((mode) => [mode, mode.replaceAll('_', ' ')] as const)}
                onPick={(textMode) => set({ textMode })}
              />
            )}
            <UnitField p={p} set={set} />
            <div class="fld-3">
              <NumberField label="Min" value={p.min} onInput={(min) => set({ min }, 'min')} />
              <NumberField label="Max" value={p.max} onInput={(max) => set({ max }, 'max')} />
              <NumberField
                label="Decimals"
                whole
                value={p.decimals}
                onInput={(n) =>
                  set({ decimals: n === null ? null : Math.min(9, Math.max(0, n)) }, 'decimals')
                }
              />
            </div>
            {p.type !== 'heatmap' && <Thresholds p={p} set={set} />}
            <Text
              label="Minimum step"
              value={p.interval}
              placeholder="automatic"
              hint="For example 1m. Rate windows adapt to the scrape interval automatically."
              onInput={(interval) => set({ interval }, 'interval')}
            />
          </section>
        )}
        {asks && p.type !== 'heatmap' && p.type !== 'logs' && (
          <Transformations
            list={p.transformations}
            onChange={(transformations) => set({ transformations }, 'transformations')}
          />
        )}
        {asks && p.type !== 'heatmap' && <Overrides p={p} set={set} />}
        {asks && p.type !== 'heatmap' && <Texts p={p} set={set} />}
        {p.type !== 'row' && (
          <Links links={p.links} onChange={(links, group) => set({ links }, group)} />
        )}
        <section class="drawer-s" aria-label="Details">
          <h3 class="h2">Details</h3>
          {p.type !== 'row' && (
            <Area
              label="Description"
              rows={2}
              value={p.description}
              onInput={(description) => set({ description }, 'description')}
            />
          )}
          <Select
            label="Repeat by variable"
            value={p.repeat}
            options={[
              ['', 'none'] as const,
              ...d.variables
                .filter((v) => v.type !== 'textbox')
                .map((v) => [v.name, v.label || v.name] as const),
            ]}
            onPick={(repeat) => set({ repeat })}
          />
          {p.repeat && p.type !== 'row' && (
            <Check
              label="repeat vertically"
              on={p.repeatDown}
              onPick={(repeatDown) => set({ repeatDown })}
            />
          )}
          {p.type === 'row' && (
            <Check
              label="collapsed by default"
              on={p.collapsed}
              onPick={(collapsed) => set({ collapsed })}
            />
          )}
        </section>
      </div>
    </aside>
  );
}

type Set = (change: Partial<Panel>, group?: string) => void;
function UnitField({ p, set }: { p: Panel; set: Set }) {
  const own = p.unit.startsWith('suffix:');
  return (
    <>
      <Select
        label="Unit"
        value={own ? 'suffix:' : p.unit}
        options={[
          ['', 'inferred from the query'] as const,
          ...UNITS.map((u) => [u, UNIT_WORDS_LONG[u]] as const),
          ['suffix:', 'custom suffix'] as const,
        ]}
        onPick={(u) => set({ unit: u === 'suffix:' ? 'suffix:pieces' : (u as Unit | '') })}
      />
      {own && (
        <Text
          label="Suffix"
          value={p.unit.slice(7)}
          most={24}
          onInput={(t) => {
            const u = 'suffix:' + t;
            if (isUnit(u)) set({ unit: u }, 'unit');
          }}
        />
      )}
    </>
  );
}

function Thresholds({ p, set }: { p: Panel; set: Set }) {
  const put = (i: number, change: Partial<Threshold>, group = ''): void =>
    set(
      { thresholds: p.thresholds.map((t, k) => (k === i ? { ...t, ...change } : t)) },
      group && `${group}${i}`,
    );
  return (
    <div class="fld" role="group" aria-label="Thresholds">
      <span class="label">Thresholds</span>
      {p.thresholds.map((t, i) => (
        <div class="thr" key={i}>
          <span class="faint small">{t.value === null ? 'base' : 'from'}</span>
          {t.value !== null && (
            <NumberField
              label={`Threshold ${i + 1}`}
              value={t.value}
              onInput={(value) => {
                if (value !== null) put(i, { value }, 'threshold');
              }}
            />
          )}
          <select
            class="inp"
            aria-label={`Status of threshold ${i + 1}`}
            value={t.tone}
            onChange={(e) => put(i, { tone: e.currentTarget.value as Threshold['tone'] })}
          >
            {TONES.map((x) => (
              <option key={x} value={x}>
                {TONE_CHOICE[x]}
              </option>
            ))}
          </select>
          <button
            type="button"
            class="ctl sm ghost icon"
            aria-label={`Remove threshold ${i + 1}`}
            onClick={() => set({ thresholds: p.thresholds.filter((_, k) => k !== i) })}
          >
            <Ico n="x" s />
          </button>
        </div>
      ))}
      <div class="prow">
        <button
          type="button"
          class="ctl sm"
          onClick={() =>
            set({
              thresholds: [
                ...p.thresholds,
                {
                  value:
                    Math.max(0, ...p.thresholds.map((t) => t.value ?? 0)) +
                    (p.thresholds.length ? 10 : 80),
                  tone: p.thresholds.some((t) => t.tone === 'warn') ? 'alarm' : 'warn',
                },
              ],
            })
          }
        >
          <Ico n="add" s />
          Add threshold
        </button>
      </div>
    </div>
  );
}
