import { useState } from 'preact/hooks';
import { createKey, listKeys, revokeKey, type ApiKey, type Scope } from '../../api/keys.ts';
import { messageOf } from '../../api/http.ts';
import { can, deniedHint, isDenied, session } from '../../api/session.ts';
import { ago, clock } from '../../lib/timespec.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Empty, Fault } from '../../parts/empty.tsx';
import { Ico } from '../../parts/icon.tsx';
import { Modal } from '../../parts/pop.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useAsk } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { accessChanges, reloadAccess } from './access_changes.ts';

/** In the API, an editor key is a read key with the permission `editor`. */
type KeyRole = Scope | 'editor';
const roleOf = (k: ApiKey): KeyRole => (k.permissions?.includes('editor') ? 'editor' : k.scope);

const SCOPES: readonly (readonly [KeyRole, string])[] = [
  ['ingest', 'write only'],
  ['read', 'read only'],
  ['editor', 'editor'],
  ['admin', 'admin'],
];
const ENDS: readonly (readonly [string, number | null])[] = [
  ['never', null],
  ['in 30 days', 30],
  ['in 90 days', 90],
  ['in a year', 365],
];
const PERMISSIONS = ['pxl-payloads', 'pxl-trace', 'pxl-export'];
const DAY_MS = 86_400_000;

export function KeysPanel({ may }: { may: boolean }) {
  const turn = accessChanges.value,
    [made, setMade] = useState<{ name: string; key: string } | null>(null),
    [revoking, setRevoking] = useState<ApiKey | null>(null);
  const [name, setName] = useState(''),
    [scope, setScope] = useState<KeyRole>('ingest'),
    [granted, setGranted] = useState<string[]>([]),
    [end, setEnd] = useState('never'),
    [busy, setBusy] = useState(false);
  const l = useAsk(may ? listKeys : null, [turn, may]).value,
    now = serverNow();
  const make = (e: Event): void => {
    e.preventDefault();
    const days = ENDS.find(([t]) => t === end)?.[1];
    setBusy(true);
    const permissions = scope === 'read' ? granted : scope === 'editor' ? [scope] : [];
    createKey(
      name.trim(),
      scope === 'editor' ? 'read' : scope,
      days ? serverNow() + days * DAY_MS : undefined,
      permissions,
    )
      .then(
        (k) => {
          setMade({ name: name.trim(), key: k.key });
          setName('');
          setGranted([]);
          reloadAccess();
        },
        (x) => toast({ kind: 'error', text: 'The key could not be created', detail: messageOf(x) }),
      )
      .finally(() => setBusy(false));
  };
  const revoke = (k: ApiKey): void => {
    setRevoking(null);
    revokeKey(k.id).then(
      () => {
        toast({ kind: 'ok', text: `Key “${k.name}” revoked` });
        reloadAccess();
      },
      (x) => toast({ kind: 'error', text: 'Could not revoke the key', detail: messageOf(x) }),
    );
  };
  return (
    <section class="panel" aria-labelledby="ky">
      <header>
        <h2 id="ky">API keys</h2>
        <span class="sub">for remote clients; only key hashes are stored</span>
      </header>
      {isDenied('keys.manage') ? (
        <Empty icon="key" title={deniedHint('manage keys')} />
      ) : !may ? (
        <Empty icon="key" title={session.value ? 'Sign in to manage keys' : 'Not signed in'}>
          Run <code class="mono">belfry open</code> on the server and open the link it prints.
        </Empty>
      ) : (
        <>
          <form class="key-form" onSubmit={make}>
            <label class="field">
              <input
                value={name}
                aria-label="Key name"
                placeholder="Key name, e.g. edge-3"
                maxLength={100}
                onInput={(e) => setName(e.currentTarget.value)}
              />
            </label>
            <select
              class="inp"
              aria-label="Key role"
              value={scope}
              onChange={(e) => setScope(e.currentTarget.value as KeyRole)}
            >
              {SCOPES.filter(([v]) => v !== 'admin' || can('users.manage')).map(([v, t]) => (
                <option key={v} value={v}>
                  {t}
                </option>
              ))}
            </select>
            {scope === 'read' &&
              can('users.manage') &&
              PERMISSIONS.map((p) => (
                <label class="chk" key={p}>
                  <input
                    type="checkbox"
                    checked={granted.includes(p)}
                    onChange={() =>
                      setGranted(
                        granted.includes(p) ? granted.filter((x) => x !== p) : [...granted, p],
                      )
                    }
                  />
                  {p}
                </label>
              ))}
            <label class="small faint">
              expires{' '}
              <select class="inp" value={end} onChange={(e) => setEnd(e.currentTarget.value)}>
                {ENDS.map(([t]) => (
                  <option key={t} value={t}>
                    {t}
                  </option>
                ))}
              </select>
            </label>
            <button type="submit" class="ctl primary" disabled={busy || !name.trim()}>
              Create key
            </button>
          </form>
          {made && (
            <div class="pbox" role="status">
              <span class="small">
                <b>{made.name}</b>{' '}
                <span class="c-bronze">Copy the key now. It will not be shown again.</span>
              </span>
              <Copyable text={made.key} what="Key" />
            </div>
          )}
          {l.error && !l.data ? (
            <Fault l={l} what="the keys" again={reloadAccess} />
          ) : !l.data ? (
            <Waiting rows={2} what="the keys" sinceMs={l.sinceMs} />
          ) : l.data.length === 0 ? (
            <Empty icon="key" title="No keys yet">
              Local clients send data without a key. Create one above for remote clients, and for
              anything that reads, such as Grafana.
            </Empty>
          ) : (
            <div class="tx">
              <table class="tbl keys-t cards-s">
                <thead>
                  <tr>
                    <th scope="col">Name</th>
                    <th scope="col">Role</th>
                    <th scope="col" class="only-l">
                      Created
                    </th>
                    <th scope="col">Last used</th>
                    <th scope="col" class="only-l">
                      Expires
                    </th>
                    <th scope="col">
                      <span class="vh">Actions</span>
                    </th>
                  </tr>
                </thead>
                <tbody>
                  {l.data.map((k) => (
                    <tr key={k.id}>
                      <td class="why name" title={k.name}>
                        {k.name}
                      </td>
                      <td class="dim" data-head="Role">
                        {SCOPES.find(([v]) => v === roleOf(k))?.[1] ?? k.scope}
                        {k.permissions?.filter((p) => p !== 'editor').map((p) => ', ' + p)}
                      </td>
                      <td class="dim only-l">
                        {k.created_ms ? ago(k.created_ms, now) : '–'}
                        {k.created_by && ` by ${k.created_by}`}
                      </td>
                      <td class="dim" data-head="Last used">
                        {k.last_used_ms ? ago(k.last_used_ms, now) : 'never'}
                      </td>
                      <td
                        class={'only-l ' + (k.expires_ms && k.expires_ms < now ? 'c-warn' : 'dim')}
                      >
                        {k.expires_ms ? clock(k.expires_ms, now) : 'never'}
                      </td>
                      <td class="num">
                        <button type="button" class="ctl sm danger" onClick={() => setRevoking(k)}>
                          <Ico n="trash" s />
                          Revoke…
                        </button>
                      </td>
                    </tr>
                  ))}
                </tbody>
              </table>
            </div>
          )}
        </>
      )}
      {revoking && (
        <Modal label="Revoke key" onClose={() => setRevoking(null)}>
          <div class="pbox ask">
            <h2 class="h2">Revoke “{revoking.name}”?</h2>
            <p class="dim">Requests that use this key will be rejected. This cannot be undone.</p>
            <div class="prow">
              <button type="button" class="ctl danger" onClick={() => revoke(revoking)}>
                Revoke
              </button>
              <button type="button" class="ctl ghost" data-first onClick={() => setRevoking(null)}>
                Cancel
              </button>
            </div>
          </div>
        </Modal>
      )}
    </section>
  );
}
