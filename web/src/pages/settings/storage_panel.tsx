// Disk usage, how many days of telemetry fit, and the retention settings.
import { useState } from 'preact/hooks';
import { can } from '../../api/session.ts';
import { getStorage, previewStorage, saveStorage, type StorageLimits } from '../../api/storage.ts';
import type { StorageReport } from '../../api/types.ts';
import { durationText, fullTime } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Fault } from '../../parts/empty.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { usePoll } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { ListPanel } from './list_panel.tsx';
import { Row } from './row.tsx';

const DAY_MS = 86_400_000;
const TITLES = { metrics: 'Metrics', traces: 'Traces', logs: 'Logs', blobs: 'Request bodies' };
const size = (bytes: number): string => fmt(bytes, 'bytes_si');
const period = (ms: number): string =>
  ms % DAY_MS ? durationText(ms) : plural(ms / DAY_MS, 'day');

function fitText(days: number): string {
  if (days > 3650) return 'more than 10 years';
  if (days < 1 / 24) return 'less than an hour';
  return `about ${days < 2 ? plural(Math.floor(days * 24), 'hour') : plural(Math.floor(days), 'day')}`;
}

function outlook(report: StorageReport): string {
  if (report.days_that_fit === undefined)
    return 'The forecast needs ten minutes of data on disk, which takes up to half an hour';
  if (report.days_that_fit * DAY_MS >= report.retention_ms)
    return `At the current growth, the whole retention period fits into ${size(report.capacity_bytes)}`;
  return report.limited_by === 'budget'
    ? 'At the current growth, the disk budget deletes data before its retention ends'
    : 'At the current growth, the disk fills up and new data is rejected. Set a disk budget that fits';
}

interface Reduction {
  limits: StorageLimits;
  preview: StorageReport;
}

function EditDialog(props: {
  report: StorageReport;
  onClose: () => void;
  submit: (limits: StorageLimits) => Promise<void>;
}) {
  const { report } = props,
    [limits, setLimits] = useState<StorageLimits>({}),
    budget = report.retention_bytes ? size(report.retention_bytes).replace(/\s/g, '') : '';
  return (
    <Ask
      title="Edit retention"
      verb="Save"
      ready={Object.keys(limits).length > 0 && limits.retention?.trim() !== ''}
      onClose={props.onClose}
      run={() =>
        props.submit(
          limits.retention_bytes?.trim() === '' ? { ...limits, retention_bytes: '0' } : limits,
        )
      }
    >
      <Fld label="Retention period" hint="Such as 36h, 30 days or 1y">
        <input
          class="inp"
          data-first
          disabled={report.retention_locked}
          value={
            limits.retention ?? period(report.retention_ms).replace(/(?<=\d)[\s,](?=\d{3})/g, '')
          }
          onInput={(e) => setLimits({ ...limits, retention: e.currentTarget.value })}
        />
      </Fld>
      <Fld label="Disk budget" hint="Such as 500MB or 20GB. Leave it empty for no budget.">
        <input
          class="inp"
          placeholder="None"
          disabled={report.retention_bytes_locked}
          value={limits.retention_bytes ?? budget}
          onInput={(e) => setLimits({ ...limits, retention_bytes: e.currentTarget.value })}
        />
      </Fld>
    </Ask>
  );
}

function Consequences({ preview }: { preview: StorageReport }) {
  const deleted = preview.stores
    .filter((store) => store.excess_bytes > 0)
    .map((store) => `${size(store.excess_bytes)} of ${TITLES[store.id].toLowerCase()}`);
  const keptBytes = preview.stores.reduce(
      (sum, store) => sum + store.bytes - store.excess_bytes,
      preview.wal_bytes + preview.captured_bytes,
    ),
    mayDeleteMore = preview.retention_bytes > 0 && keptBytes > preview.retention_bytes;
  return (
    <>
      <p>
        Belfry will permanently delete all tenants’ data that is older than{' '}
        {period(preview.retention_ms)}
        {preview.retention_bytes > 0 &&
          `, and the oldest data beyond ${size(preview.retention_bytes)}`}
        .
      </p>
      {deleted.length > 0 && (
        <p>
          <b>This deletes about {deleted.join(', ')} now.</b>
        </p>
      )}
      {mayDeleteMore && (
        <p>
          <b>
            Recent data exceeds the budget too, so up to {size(keptBytes - preview.retention_bytes)}{' '}
            will be deleted after the next compaction.
          </b>
        </p>
      )}
      {preview.retention_bytes > 0 && preview.limited_by === 'disk' && (
        <p>
          <b>
            The disk has space for only {size(preview.capacity_bytes)}, so it would fill up before
            this budget applies.
          </b>
        </p>
      )}
      {preview.days_that_fit !== undefined && (
        <p>There will be space for {fitText(preview.days_that_fit)}.</p>
      )}
    </>
  );
}

export function StoragePanel() {
  const [turn, setTurn] = useState(0),
    [editing, setEditing] = useState(false),
    [reduction, setReduction] = useState<Reduction | null>(null);
  const loaded = usePoll(getStorage, 5_000, true, [turn]).value,
    report = loaded.data,
    reload = (): void => setTurn((n) => n + 1);
  const save = async (limits: StorageLimits, confirm: boolean): Promise<void> => {
    await saveStorage(limits, confirm);
    toast({ kind: 'ok', text: 'Retention saved' });
    reload();
  };
  const submit = async (limits: StorageLimits): Promise<void> => {
    const preview = await previewStorage(limits);
    if (preview.needs_confirmation) setReduction({ limits, preview });
    else await save(limits, false);
  };
  if (!report)
    return loaded.error ? (
      <Fault l={loaded} what="the storage settings" again={reload} />
    ) : (
      <Waiting rows={3} what="the storage settings" sinceMs={loaded.sinceMs} />
    );
  return (
    <>
      <section class="panel" aria-label="Retention">
        <header>
          <h2>Retention</h2>
          <span class="sub">
            {can('server.manage') ? 'for all tenants' : 'only an administrator can change it'}
          </span>
          {can('server.manage') && !(report.retention_locked && report.retention_bytes_locked) && (
            <span class="r">
              <button type="button" class="ctl sm" onClick={() => setEditing(true)}>
                Edit…
              </button>
            </span>
          )}
        </header>
        <Row
          title="Retention period"
          sub={
            report.retention_locked
              ? 'Set by server.retention in the configuration'
              : 'Older metrics, logs and traces are deleted'
          }
        >
          <b>{period(report.retention_ms)}</b>
        </Row>
        {!report.sharded && (
          <>
            <Row
              title="Disk budget"
              sub={
                report.retention_bytes_locked
                  ? 'Set by server.retention_bytes in the configuration'
                  : 'Beyond it, the oldest telemetry is deleted'
              }
            >
              <b>{report.retention_bytes ? size(report.retention_bytes) : 'None'}</b>
            </Row>
            <Row title="Days that fit" sub={outlook(report)}>
              <b>
                {report.days_that_fit === undefined ? 'Unknown' : fitText(report.days_that_fit)}
              </b>
            </Row>
          </>
        )}
      </section>
      {!report.sharded && (
        <ListPanel
          title="Disk usage"
          sub={
            `plus ${size(report.wal_bytes)} in the write-ahead log` +
            (report.captured_bytes > 0
              ? ` and ${size(report.captured_bytes)} of captured tables`
              : '')
          }
          loaded={loaded}
          reload={reload}
          columns={['Data', 'Size', 'Growth per day', 'Oldest']}
          empty="No stores are open"
          rows={report.stores.map((store) => (
            <tr key={store.id}>
              <td class="name">{TITLES[store.id]}</td>
              <td data-head="Size">{size(store.bytes)}</td>
              <td data-head="Growth per day">
                {store.bytes_per_day === undefined ? '–' : size(store.bytes_per_day)}
              </td>
              <td class="dim" data-head="Oldest">
                {store.oldest_ms ? fullTime(store.oldest_ms) : '–'}
              </td>
            </tr>
          ))}
        />
      )}
      {editing && <EditDialog report={report} onClose={() => setEditing(false)} submit={submit} />}
      {reduction && !editing && (
        <Ask
          title="Delete older data?"
          verb="Save and delete"
          danger
          onClose={() => setReduction(null)}
          run={() => save(reduction.limits, true)}
        >
          <Consequences preview={reduction.preview} />
        </Ask>
      )}
    </>
  );
}
