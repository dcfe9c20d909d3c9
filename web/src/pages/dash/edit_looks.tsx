// What is special about single series, columns and values of a panel, and its links: three lists in its drawer.
import type { ComponentChildren } from 'preact';
import { type Link, type Override, type ValueText, DRAWS, TONES } from '../../lib/dash/looks.ts';
import { type Panel } from '../../lib/dash/model.ts';
import { UNITS, UNIT_WORDS_LONG, type Unit } from '../../lib/units.ts';
import { Ico } from '../../parts/icon.tsx';
import { Check, NumberField, Select, Text } from './fields.tsx';

type Set = (change: Partial<Panel>, group?: string) => void;
const BY = [
  ['name', 'named'],
  ['regex', 'matching regex'],
  ['query', 'from query'],
  ['type', 'of type'],
  ['values', 'with all values'],
] as const;
const MATCH_LABELS = {
  name: 'Name',
  regex: 'Regular expression',
  query: 'Query letter',
  type: 'Field type',
  values: 'Equal to',
};
const COLOURS = ['blue', 'bronze', 'teal', 'rose', 'violet', 'lime', 'cyan', 'stone'];
const DRAW_WORDS = { lines: 'lines', area: 'area', bars: 'bars', points: 'points' } as const;
const TONE_WORDS = { ok: 'OK', warn: 'warning', alarm: 'critical', info: 'info', none: 'neutral' };

const Item = ({
  title,
  onRemove,
  children,
}: {
  title: string;
  onRemove: () => void;
  children: ComponentChildren;
}) => (
  <section class="var-e" aria-label={title}>
    <div class="qrow-h">
      <span class="label cut">{title}</span>
      <span class="grow" />
      <button
        type="button"
        class="ctl sm ghost icon"
        aria-label={`Remove ${title}`}
        onClick={onRemove}
      >
        <Ico n="trash" s />
      </button>
    </div>
    {children}
  </section>
);
const Add = ({ text, onAdd }: { text: string; onAdd: () => void }) => (
  <button type="button" class="ctl sm" onClick={onAdd}>
    <Ico n="add" s />
    {text}
  </button>
);

export function Overrides({ p, set }: { p: Panel; set: Set }) {
  const put = (i: number, change: Partial<Override>, group = ''): void =>
      set(
        {
          overrides: p.overrides.map((o, k) => {
            if (k !== i) return o;
            // A member that says nothing is left out, so that the JSON has what was chosen.
            const next = Object.entries({ ...o, ...change }).filter(
              ([key, v]) => key === 'by' || key === 'match' || (v !== undefined && v !== false),
            );
            return Object.fromEntries(next) as unknown as Override;
          }),
        },
        group && `override${i}${group}`,
      ),
    lines = p.type === 'timeseries',
    what = p.type === 'table' ? 'Columns' : 'Series';
  return (
    <section class="drawer-s" aria-label={`${p.type === 'table' ? 'Column' : 'Series'} overrides`}>
      <h3 class="h2">{p.type === 'table' ? 'Column' : 'Series'} overrides</h3>
      {p.overrides.map((o, i) => (
        <Item
          key={i}
          title={`${what} ${BY.find(([b]) => b === o.by)![1]} ${o.match}`}
          onRemove={() => set({ overrides: p.overrides.filter((_, k) => k !== i) })}
        >
          <div class="fld-2">
            <Select label={what} value={o.by} options={BY} onPick={(by) => put(i, { by })} />
            <Text
              label={MATCH_LABELS[o.by]}
              value={o.match}
              onInput={(match) => put(i, { match }, 'match')}
            />
            <Text
              label="Display name"
              value={o.name ?? ''}
              placeholder="unchanged"
              onInput={(name) => put(i, { name: name || undefined }, 'name')}
            />
            <Select
              label="Unit"
              value={o.unit ?? ''}
              options={[
                ['', 'panel default'] as const,
                ...(o.unit?.startsWith('suffix:') ? [[o.unit, o.unit.slice(7)] as const] : []),
                ...UNITS.map((u) => [u, UNIT_WORDS_LONG[u]] as const),
              ]}
              onPick={(u) => put(i, { unit: (u as Unit) || undefined })}
            />
            {lines && (
              <Select
                label="Color"
                value={String(o.colour ?? 0)}
                options={[
                  ['0', 'automatic'] as const,
                  ...COLOURS.map((c, k) => [String(k + 1), c] as const),
                ]}
                onPick={(c) => put(i, { colour: Number(c) || undefined })}
              />
            )}
            {lines && (
              <Select
                label="Style"
                value={o.draw ?? ''}
                options={[
                  ['', 'panel default'] as const,
                  ...DRAWS.map((d) => [d, DRAW_WORDS[d]] as const),
                ]}
                onPick={(d) => put(i, { draw: d || undefined })}
              />
            )}
          </div>
          <div class="prow wrap">
            <Check label="hidden" on={!!o.hidden} onPick={(hidden) => put(i, { hidden })} />
            {lines && (
              <>
                <Check label="right axis" on={!!o.right} onPick={(right) => put(i, { right })} />
                <Check label="not stacked" on={!!o.apart} onPick={(apart) => put(i, { apart })} />
                <Check label="negative Y" on={!!o.flip} onPick={(flip) => put(i, { flip })} />
                <Check label="dashed" on={!!o.dashed} onPick={(dashed) => put(i, { dashed })} />
              </>
            )}
          </div>
          {p.type === 'table' && (
            <Links
              cells
              links={o.links ?? []}
              onChange={(links, group) => put(i, { links }, group)}
            />
          )}
        </Item>
      ))}
      <Add
        text={p.type === 'table' ? 'Add column override' : 'Add series override'}
        onAdd={() => set({ overrides: [...p.overrides, { by: 'name', match: '' }] })}
      />
    </section>
  );
}

export function Texts({ p, set }: { p: Panel; set: Set }) {
  const put = (i: number, change: Partial<ValueText>, group = ''): void =>
    set(
      { texts: p.texts.map((t, k) => (k === i ? { ...t, ...change } : t)) },
      group && `text${i}${group}`,
    );
  return (
    <section class="drawer-s" aria-label="Value mappings">
      <h3 class="h2">Value mappings</h3>
      {p.texts.map((t, i) => (
        <Item
          key={i}
          title={`Mapping for ${t.match ? t.match : t.from === null && t.to === null ? 'no value' : `${t.from ?? '−∞'} to ${t.to ?? '∞'}`}`}
          onRemove={() => set({ texts: p.texts.filter((_, k) => k !== i) })}
        >
          <div class="fld-2">
            <NumberField
              label="From"
              value={t.from}
              placeholder="any"
              onInput={(from) => put(i, { from }, 'from')}
            />
            <NumberField
              label="To"
              value={t.to}
              placeholder="any"
              onInput={(to) => put(i, { to }, 'to')}
            />
            <Text
              label="Display text"
              value={t.text}
              onInput={(text) => put(i, { text }, 'text')}
            />
            <Select
              label="Status"
              value={t.tone}
              options={[
                ['', 'from thresholds'] as const,
                ...TONES.map((x) => [x, TONE_WORDS[x]] as const),
              ]}
              onPick={(tone) => put(i, { tone })}
            />
          </div>
        </Item>
      ))}
      <Add
        text="Add value mapping"
        onAdd={() => set({ texts: [...p.texts, { from: 0, to: 0, text: '', tone: '' }] })}
      />
    </section>
  );
}

export function Links({
  links,
  cells,
  onChange,
}: {
  links: readonly Link[];
  cells?: boolean;
  onChange: (links: Link[], group?: string) => void;
}) {
  const put = (i: number, change: Partial<Link>): void =>
    onChange(
      links.map((l, k) => (k === i ? { ...l, ...change } : l)),
      `link${i}${Object.keys(change).join()}`,
    );
  return (
    <section class="drawer-s" aria-label={cells ? 'Cell links' : 'Links'}>
      <h3 class="h2">{cells ? 'Cell links' : 'Links'}</h3>
      {links.map((l, i) => (
        <Item
          key={i}
          title={`Link ${l.title || i + 1}`}
          onRemove={() => onChange(links.filter((_, k) => k !== i))}
        >
          <Text label="Title" value={l.title} onInput={(title) => put(i, { title })} />
          <Text
            label="URL"
            value={l.url}
            hint={`An absolute URL or a Belfry path starting with /; may contain $variables${cells ? ', ${__value.raw} and ${__data.fields.NAME}' : ''}`}
            onInput={(url) => put(i, { url: url.trim() })}
          />
        </Item>
      ))}
      <Add
        text={cells ? 'Add cell link' : 'Add link'}
        onAdd={() => onChange([...links, { title: '', url: '' }])}
      />
    </section>
  );
}
