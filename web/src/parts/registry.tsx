// The parts that the Agents, Uptime and Schedules pages share: a searchable list with a details drawer.
import type { ComponentChildren } from 'preact';
import { inert } from '../lib/logs/line.ts';
import { whole } from '../lib/units.ts';
import { useKeys } from '../state/keyboard.ts';
import { href, param, place, setParams } from '../state/url.ts';
import { Empty } from './empty.tsx';
import { Ico } from './icon.tsx';
import { Glyph, type State } from './state.tsx';

const ROWS_MAX = 200;

/** Whether any of the texts contains the search term. */
export const isFound = (...texts: readonly string[]): boolean =>
  texts.join('\n').toLowerCase().includes(param('q').trim().toLowerCase());

export const Search = ({ label }: { label: string }) => (
  <label class="field dash-q">
    <Ico n="search" s />
    <input
      value={param('q')}
      placeholder={label}
      aria-label={label}
      autocomplete="off"
      spellcheck={false}
      onInput={(e) => setParams({ q: e.currentTarget.value || undefined }, true)}
    />
  </label>
);

export interface Column<T> {
  title: string;
  class?: string;
  cell: (row: T) => ComponentChildren;
}

/** Renders the first rows only, until the user asks for all. A row's name opens its drawer. */
export function List<T extends { id: string; name: string }>({
  rows,
  noun,
  stateOf,
  columns,
}: {
  rows: readonly T[];
  noun: string;
  stateOf: (row: T) => readonly [State, string];
  columns: readonly Column<T>[];
}) {
  const shown = param('all') === '1' ? rows : rows.slice(0, ROWS_MAX),
    { path, params } = place.value;
  if (!rows.length)
    return (
      <Empty
        icon="filter"
        title={`No ${noun.toLowerCase()} matches the filter`}
        actions={
          <a class="ctl sm" href={href(path)}>
            Clear filter
          </a>
        }
      />
    );
  return (
    <div class="tx">
      <table class="tbl cards-s registry">
        <thead>
          <tr>
            <th scope="col">{noun}</th>
            <th scope="col">State</th>
            {columns.map((c) => (
              <th scope="col" key={c.title} class={c.class}>
                {c.title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((row) => (
            <tr key={row.id} aria-selected={row.id === param('sel')}>
              <td class="name">
                <a href={href(path, { ...params, sel: row.id })} data-keep="1">
                  {inert(row.name)}
                </a>
              </td>
              <td>
                <Status of={stateOf(row)} />
              </td>
              {columns.map((c) => (
                <td key={c.title} class={c.class} data-head={c.title}>
                  {c.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {shown.length < rows.length && (
        <div class="more-row">
          <button type="button" class="ctl sm" onClick={() => setParams({ all: '1' })}>
            Show all {whole(rows.length)}
          </button>
        </div>
      )}
    </div>
  );
}

export const Status = ({ of: [state, word] }: { of: readonly [State, string] }) => (
  <span class="st">
    <Glyph s={state} />
    <span class={state === 'ok' ? '' : `c-${state}`}>{word}</span>
  </span>
);

export function Details({ title, children }: { title: string; children: ComponentChildren }) {
  const close = (): void => setParams({ sel: undefined });
  // Escape closes an open dialog first.
  useKeys({ close: () => (document.querySelector('dialog[open]') ? false : close()) });
  return (
    <aside class="drawer" aria-label="Details">
      <div class="sec-h drawer-h">
        <h2 class="h2 cut grow">{inert(title)}</h2>
        <button type="button" class="ctl sm ghost icon" aria-label="Close details" onClick={close}>
          <Ico n="x" s />
        </button>
      </div>
      <div class="drawer-b px-details">{children}</div>
    </aside>
  );
}

/** Facts without a value are omitted. */
export const Facts = ({ of }: { of: Record<string, string | false | 0 | undefined> }) => (
  <dl class="prs">
    {Object.entries(of).map(([name, value]) =>
      value ? (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{inert(value)}</dd>
        </div>
      ) : null,
    )}
  </dl>
);

export const Section = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <section class="drawer-s" aria-label={title}>
    <h3 class="h2">{title}</h3>
    {children}
  </section>
);

/** The drawer of a row that a link names, but that no longer exists. */
export const Missing = ({ noun }: { noun: string }) => (
  <Details title="Not found">
    <Empty icon="search" title={`This ${noun} does not exist`}>
      It may have been removed, or it belongs to another tenant.
    </Empty>
  </Details>
);
