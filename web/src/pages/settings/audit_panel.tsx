// The audit log. Its filters and its page are in the URL.
import { useEffect, useState } from 'preact/hooks';
import { can } from '../../api/session.ts';
import { searchAudit } from '../../api/team.ts';
import type { AuditEntry } from '../../api/types.ts';
import { fullTime } from '../../lib/timespec.ts';
import { plural, whole } from '../../lib/units.ts';
import { Seg } from '../../parts/seg.tsx';
import { useAsk } from '../../state/live.ts';
import { param, setParams } from '../../state/url.ts';
import { ListPanel } from './list_panel.tsx';

const CATEGORIES = [
  ['', 'All'],
  ['change', 'Changes'],
  ['login', 'Sign-ins'],
  ['denial', 'Denials'],
  ['capture', 'Capture'],
] as const;
const DAY_MS = 86_400_000;

const setFilter = (name: string, value: string): void =>
  setParams({ [name]: value || undefined, cursor: undefined });

function Filters({ reload }: { reload: () => void }) {
  const applied = param('q'),
    [text, setText] = useState(applied);
  useEffect(() => setText(applied), [applied]);
  return (
    <form
      class="key-form"
      onSubmit={(e) => {
        e.preventDefault();
        setFilter('q', text.trim());
        reload();
      }}
    >
      <label class="field">
        <input
          aria-label="Search the audit log"
          placeholder="User, address, resource or value"
          value={text}
          onInput={(e) => setText(e.currentTarget.value)}
        />
      </label>
      <button type="submit" class="ctl">
        Search
      </button>
      <Seg<string>
        label="Category"
        value={param('category')}
        options={CATEGORIES}
        onPick={(value) => setFilter('category', value)}
      />
      <label class="small faint">
        until{' '}
        <input
          class="inp"
          type="date"
          value={param('until')}
          onChange={(e) => setFilter('until', e.currentTarget.value)}
        />
      </label>
    </form>
  );
}

const Difference = ({
  entry: { changes = [], changes_omitted, action },
}: {
  entry: AuditEntry;
}) => (
  <details open={action === 'update' && changes.length <= 3}>
    <summary class="faint">
      {plural(changes.length, 'field')}
      {changes_omitted ? `, and ${whole(changes_omitted)} more that were not recorded` : ''}
    </summary>
    {changes.map(({ field, before, after }) => (
      <div class="mono" key={field}>
        <span class="dim">{field}: </span>
        {before && <del class="faint">{before}</del>}
        {before && after && ' → '}
        {after}
      </div>
    ))}
  </details>
);

const EntryRow = ({ entry }: { entry: AuditEntry }) => (
  <tr class="audit-row">
    <td class="dim">{fullTime(entry.time_ms)}</td>
    <td>
      {entry.user || <span class="faint">anonymous</span>}{' '}
      <span class="faint">{entry.via && `via ${entry.via}`}</span>
      {entry.key_name && <div class="audit-text">{entry.key_name}</div>}
    </td>
    <td class="dim">
      {entry.address || '–'}
      {entry.forwarded_for && (
        <div class="faint audit-text" title="X-Forwarded-For, not verified">
          for {entry.forwarded_for}
        </div>
      )}
    </td>
    <td class="dim" data-head="Tenant">
      {entry.tenants.join(', ') || '–'}
    </td>
    <td class="audit-text audit-event">
      {entry.category === 'denial' && <b class="c-warn">denied </b>}
      <b>{entry.action}</b> {entry.target}
      {entry.count > 1 && ` (${whole(entry.count)} times)`}
      {entry.detail && <div class="dim">{entry.detail}</div>}
      {entry.changes && <Difference entry={entry} />}
    </td>
  </tr>
);

export function AuditPanel() {
  const [turn, setTurn] = useState(0);
  const filter = {
    q: param('q'),
    category: param('category'),
    cursor: param('cursor'),
    to_ms: Date.parse(param('until') + 'T24:00') || undefined,
  };
  const loaded = useAsk(
      (signal) => searchAudit(filter, signal),
      [turn, ...Object.values(filter)],
    ).value,
    reload = (): void => setTurn((n) => n + 1),
    page = loaded.data;
  return (
    <ListPanel
      title="Audit log"
      sub={can('users.manage') ? 'all tenants' : 'this tenant'}
      loaded={loaded}
      reload={reload}
      above={<Filters reload={reload} />}
      columns={['Time', 'User', 'Address', 'Tenant', 'Event']}
      empty="No matching entries"
      rows={page?.entries.map((entry) => (
        <EntryRow key={entry.id} entry={entry} />
      ))}
      below={
        page && (
          <div class="set-row">
            <span class="faint small">
              Retention: {plural(Math.round(page.retention_ms / DAY_MS), 'day')}.
              {page.denials_since_ms &&
                ` Denials before ${fullTime(page.denials_since_ms)} are deleted (audit.denials_max).`}
              {page.has_unwritten && (
                <b class="c-warn"> Recent entries could not be written yet.</b>
              )}
            </span>
            <span class="prow">
              <button
                type="button"
                class="ctl sm"
                disabled={!filter.cursor}
                onClick={() => setParams({ cursor: undefined })}
              >
                Newest
              </button>
              <button
                type="button"
                class="ctl sm"
                disabled={!page.next_cursor}
                onClick={() => setParams({ cursor: page.next_cursor })}
              >
                Older
              </button>
            </span>
          </div>
        )
      }
    />
  );
}
