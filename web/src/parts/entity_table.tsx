// A table of entities with the signals that each one has.
import { useState } from 'preact/hooks';
import type { Entity, EntityType, Signal } from '../api/entities.ts';
import { entityKey } from '../lib/entity.ts';
import { entityHref } from '../state/entity_links.ts';
import { Ico } from './icon.tsx';
import { Mid } from './mid.tsx';
import { openRowLink } from './row_link.ts';

export const ENTITY_ICONS: Record<EntityType, string> = {
  service: 'services',
  dependency: 'db',
  host: 'hosts',
  container: 'deploy',
  pod: 'deploy',
  workload: 'nodes',
};
const SIGNAL_TABS: Record<Signal, string> = {
    metrics: 'resources',
    logs: 'logs',
    traces: 'traces',
    capture: 'requests',
  },
  PAGE_ROWS = 200;

/** What tells entities of the same name apart. */
export const scopeText = (e: { namespace: string; environment: string }): string =>
  [e.namespace, e.environment].filter(Boolean).join(' · ');

export function EntityTable({ entities }: { entities: readonly Entity[] }) {
  const [rows, setRows] = useState(PAGE_ROWS);
  return (
    <div class="tx">
      <table class="tbl cards-s entities-t">
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">Signals</th>
          </tr>
        </thead>
        <tbody>
          {entities.slice(0, rows).map((e) => (
            <tr key={entityKey(e)} class="row-link" onClick={openRowLink}>
              <td>
                <span class="entity-name">
                  <Ico n={ENTITY_ICONS[e.type]} c="faint" s />
                  <a class="name" href={entityHref(e)} aria-label={e.name}>
                    <Mid text={e.name} />
                  </a>
                  <span class="faint cut">{scopeText(e)}</span>
                </span>
              </td>
              <td>
                {e.signals.map((s) => (
                  <a key={s} class="chip" href={entityHref(e, { tab: SIGNAL_TABS[s] })}>
                    {s}
                  </a>
                ))}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {entities.length > rows && (
        <div class="more-row">
          <button type="button" class="ctl sm" onClick={() => setRows(rows + PAGE_ROWS)}>
            Show more
          </button>
        </div>
      )}
    </div>
  );
}
