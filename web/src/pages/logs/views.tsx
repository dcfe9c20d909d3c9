// Saved searches. A shared view is stored on the server; a private view in this browser, with the saved queries of Metrics.
import { useEffect, useState } from 'preact/hooks';
import {
  createDashboard,
  deleteDashboard,
  getDashboard,
  listLogViews,
  LOG_VIEW_TAG,
  saveDashboard,
  type DashboardHead,
} from '../../api/dashboards.ts';
import { messageOf } from '../../api/http.ts';
import { can } from '../../api/session.ts';
import { viewParams } from '../../lib/logs/view.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Pop } from '../../parts/pop.tsx';
import { useAsk } from '../../state/live.ts';
import { savedPlace, savedQueries } from '../../state/theme.ts';
import { toast } from '../../state/toast.ts';
import { href, param, place, setParams } from '../../state/url.ts';

const failed = (text: string) => (e: unknown) =>
  toast({ kind: 'error', text, detail: messageOf(e) });

/** Replacing a view fails with a conflict if someone else has changed it since it was listed. */
function share(title: string, old?: DashboardHead): Promise<unknown> {
  const body = {
    format: 1,
    title,
    tags: [LOG_VIEW_TAG],
    panels: [],
    log_view: viewParams(place.peek().params),
  };
  return old ? saveDashboard(old.id, old.version, body) : createDashboard(body);
}

function keepPrivate(name: string): void {
  const query = param('w') || param('q') || param('f').replaceAll(',', ' ');
  savedQueries.value = [
    ...savedQueries.value.filter((s) => !s.logs || s.name !== name),
    { name, query, logs: viewParams(place.peek().params) },
  ];
}

export function Views() {
  const [open, setOpen] = useState(false),
    close = (): void => setOpen(false);
  return (
    <span class="rel">
      <button type="button" class="ctl" aria-expanded={open} onClick={() => setOpen(!open)}>
        <Ico n="save" s />
        Views
      </button>
      {open && (
        <Pop label="Saved views" right onClose={close}>
          <ViewList onDone={close} />
        </Pop>
      )}
    </span>
  );
}

/** Replaces `?saved=<id>` with the parameters of that shared view. */
export function OpenView({ id }: { id: string }) {
  const l = useAsk((s) => getDashboard(id, s), [id], id).value;
  useEffect(() => {
    const body = l.data?.dashboard as { log_view?: unknown } | undefined;
    if (l.data?.id === id) setParams({ ...viewParams(body?.log_view), saved: undefined }, true);
  }, [l.data, id]);
  return (
    <div class="page">
      <div class="head">
        <h1>Logs</h1>
      </div>
      {l.status === 404 ? (
        <Empty
          icon="save"
          title="This view no longer exists"
          actions={
            <a class="ctl sm" href={href('/logs')}>
              Show all logs
            </a>
          }
        />
      ) : (
        <Panel l={l} what="the view">
          {() => null}
        </Panel>
      )}
    </div>
  );
}

function ViewList({ onDone }: { onDone: () => void }) {
  const may = can('dashboards.write'),
    [name, setName] = useState(param('w')),
    [wantsShared, setWantsShared] = useState(true),
    [changes, setChanges] = useState(0),
    [saving, setSaving] = useState(false),
    shared = useAsk(listLogViews, [changes]).value,
    own = savedQueries.value.filter((s) => s.logs),
    sharing = may && wantsShared,
    title = name.trim(),
    old = shared.data?.find((v) => v.title === title),
    reload = (): void => setChanges((n) => n + 1);
  const save = async (e: Event): Promise<void> => {
    e.preventDefault();
    if (!title || saving) return;
    setSaving(true);
    try {
      if (sharing) await share(title, old);
      else keepPrivate(title);
      toast({
        kind: 'ok',
        text: `Saved as “${title}”`,
        detail: sharing ? 'shared with everyone in this tenant' : 'stored in this browser',
      });
      onDone();
    } catch (error) {
      failed('Save failed')(error);
      setSaving(false);
      reload();
    }
  };
  const remove = async (v: DashboardHead): Promise<void> => {
    const { dashboard } = await getDashboard(v.id);
    await deleteDashboard(v.id);
    reload();
    toast({
      kind: 'ok',
      text: `“${v.title}” deleted`,
      action: {
        label: 'Undo',
        run: () => void createDashboard(dashboard, v.id).then(reload, failed('Restore failed')),
      },
    });
  };
  const row = (key: string, text: string, to: string, onRemove?: () => void) => (
    <div key={key} class="lg-v">
      <a class="pi" href={to} onClick={onDone}>
        <span class="cut">{text}</span>
      </a>
      {onRemove && (
        <button
          type="button"
          class="ctl sm ghost icon"
          aria-label={`Remove ${text}`}
          onClick={onRemove}
        >
          <Ico n="x" s />
        </button>
      )}
    </div>
  );
  return (
    <>
      <div class="pop-list">
        {shared.error && (
          <p class="pop-p c-warn">Shared views could not be loaded: {shared.error}</p>
        )}
        {!!shared.data?.length && <div class="label pop-h">Shared</div>}
        {[...(shared.data ?? [])]
          .sort((a, b) => a.title.localeCompare(b.title))
          .map((v) =>
            row(
              v.id,
              v.title,
              href('/logs', { saved: v.id }),
              may ? () => void remove(v).catch(failed('Delete failed')) : undefined,
            ),
          )}
        {own.length > 0 && <div class="label pop-h">In this browser</div>}
        {own.map((s) =>
          row(s.name, s.name, href(...savedPlace(s)), () => {
            savedQueries.value = savedQueries.value.filter((x) => x !== s);
          }),
        )}
      </div>
      <form class="name-form" onSubmit={save}>
        <label class="field">
          <input
            data-first
            aria-label="View name"
            placeholder="View name"
            value={name}
            onInput={(e) => setName(e.currentTarget.value)}
          />
        </label>
        <button
          type="submit"
          class="ctl sm primary"
          disabled={saving || (sharing && shared.loading)}
        >
          {(sharing ? old : own.some((s) => s.name === title)) ? 'Replace' : 'Save'}
        </button>
      </form>
      <label class="chk">
        <input
          type="checkbox"
          checked={sharing}
          disabled={!may}
          onChange={(e) => setWantsShared(e.currentTarget.checked)}
        />
        {may ? 'Share with the team' : 'Sharing requires the editor role'}
      </label>
    </>
  );
}
