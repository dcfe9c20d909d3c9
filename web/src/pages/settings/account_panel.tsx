// The signed-in user's password and sessions.
import { useState } from 'preact/hooks';
import { can, session } from '../../api/session.ts';
import { changePassword, endOtherSessions, endSession, listSessions } from '../../api/team.ts';
import { ago } from '../../lib/timespec.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { NewPassword } from '../../parts/new_password.tsx';
import { useAsk } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { ListPanel, report } from './list_panel.tsx';

/** The order matters, because user agents also name the products that they derive from. */
function browserName(userAgent: string): string {
  const first = (...names: string[]) => names.find((name) => userAgent.includes(name));
  const browser = first('Edg', 'Firefox', 'Chrome', 'Safari')?.replace('Edg', 'Edge'),
    system = first('Android', 'iPhone', 'iPad', 'Windows', 'Mac', 'Linux');
  return browser && system ? `${browser} on ${system}` : userAgent || 'Unknown';
}

function PasswordDialog({ onClose }: { onClose: () => void }) {
  const [current, setCurrent] = useState(''),
    [password, setPassword] = useState('');
  return (
    <Ask
      title="Change password"
      verb="Save password"
      ready={!!current && !!password}
      onClose={onClose}
      run={async () => {
        await changePassword(current, password);
        toast({ kind: 'ok', text: 'Password changed' });
      }}
    >
      <Fld label="Current password">
        <input
          class="inp"
          type="password"
          data-first
          autocomplete="current-password"
          value={current}
          onInput={(e) => setCurrent(e.currentTarget.value)}
        />
      </Fld>
      <NewPassword label="New password" onChange={setPassword} />
    </Ask>
  );
}

export function PasswordPanel() {
  const [open, setOpen] = useState(false);
  return (
    <section class="panel" aria-labelledby="pw">
      <header>
        <h2 id="pw">Password</h2>
        <span class="sub">changing it ends your other sessions</span>
        <span class="r">
          <button type="button" class="ctl sm" onClick={() => setOpen(true)}>
            Change password…
          </button>
        </span>
      </header>
      {open && <PasswordDialog onClose={() => setOpen(false)} />}
    </section>
  );
}

export function SessionsPanel() {
  const [turn, setTurn] = useState(0),
    [all, setAll] = useState(false);
  const loaded = useAsk(
      (signal) => listSessions(all, signal),
      [turn, all, session.value?.csrf],
    ).value,
    reload = (): void => setTurn((n) => n + 1),
    now = serverNow();
  return (
    <ListPanel
      title="Sessions"
      sub="signed-in browsers"
      loaded={loaded}
      reload={reload}
      actions={
        <>
          {can('users.manage') && (
            <label class="chk">
              <input type="checkbox" checked={all} onChange={() => setAll(!all)} />
              All users
            </label>
          )}
          <button
            type="button"
            class="ctl sm"
            onClick={() => report(endOtherSessions(), 'Your other sessions have ended', reload)}
          >
            End my other sessions
          </button>
        </>
      }
      columns={['Browser', 'User', 'Address', 'Signed in', 'Last used', '']}
      empty="No sessions"
      rows={
        loaded.data &&
        [...loaded.data.sessions]
          .sort((a, b) => b.last_used_ms - a.last_used_ms)
          .map((one) => (
            <tr key={one.id}>
              <td class="name why" title={one.user_agent}>
                {browserName(one.user_agent)}
              </td>
              <td>{one.user}</td>
              <td class="dim">{one.address || '–'}</td>
              <td class="dim" data-head="Signed in">
                {ago(one.created_ms, now)}
              </td>
              <td class="dim" data-head="Last used">
                {ago(one.last_used_ms, now)}
              </td>
              <td class="num">
                {one.current ? (
                  <span class="faint">this browser</span>
                ) : (
                  <button
                    type="button"
                    class="ctl sm danger"
                    onClick={() => report(endSession(one.id), 'Session ended', reload)}
                  >
                    End session
                  </button>
                )}
              </td>
            </tr>
          ))
      }
    />
  );
}
