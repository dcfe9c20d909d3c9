// Settings: browser preferences, API keys, users, the own account, members, storage and the audit log.
import { Seg } from '../../parts/seg.tsx';
import { can, canSignIn, session, signedIn } from '../../api/session.ts';
import { floating } from '../../state/floating.ts';
import { noticesDenied, noticesMissing, noticesOn, setNotices } from '../../state/notices.ts';
import { singleKeys, theme, railNarrow } from '../../state/theme.ts';
import { go, param } from '../../state/url.ts';
import { PasswordPanel, SessionsPanel } from './account_panel.tsx';
import { AuditPanel } from './audit_panel.tsx';
import { InvitationsPanel, MembersPanel } from './members_panel.tsx';
import { Row } from './row.tsx';
import { StoragePanel } from './storage_panel.tsx';
import { UsersPanel } from './users_panel.tsx';
import { KeysPanel } from './keys_panel.tsx';

const noticesWords = (): string =>
  noticesMissing() ||
  (noticesDenied()
    ? 'Blocked for this site. Allow notifications in the browser’s site settings.'
    : 'Notify when an alarm fires while this tab is in the background');

const BrowserPanel = () => (
  <section class="panel" aria-labelledby="br">
    <header>
      <h2 id="br">This browser</h2>
      <span class="sub">stored locally, not on the server</span>
    </header>
    <Row title="Theme" sub="System follows your operating system setting">
      <Seg
        label="Theme"
        value={theme.value}
        options={
          [
            ['system', 'System'],
            ['dark', 'Dark'],
            ['light', 'Light'],
          ] as const
        }
        onPick={(v) => {
          theme.value = v;
        }}
      />
    </Row>
    <Row title="Desktop notifications" sub={noticesWords()}>
      <Seg
        label="Desktop notifications"
        value={noticesOn() ? 'on' : 'off'}
        options={
          [
            ['on', 'On'],
            ['off', 'Off'],
          ] as const
        }
        onPick={(v) => void setNotices(v === 'on')}
      />
    </Row>
    <Row
      title="Single-key shortcuts"
      sub="g h, j, k, t and others; Ctrl shortcuts are always enabled"
    >
      <Seg
        label="Single-key shortcuts"
        value={singleKeys.value ? 'on' : 'off'}
        options={
          [
            ['on', 'On'],
            ['off', 'Off'],
          ] as const
        }
        onPick={(v) => {
          singleKeys.value = v === 'on';
        }}
      />
    </Row>
    <Row title="Sidebar" sub="or press [ to toggle">
      <Seg
        label="Sidebar"
        value={railNarrow.value ? 'narrow' : 'wide'}
        options={
          [
            ['wide', 'Expanded'],
            ['narrow', 'Collapsed'],
          ] as const
        }
        onPick={(v) => {
          railNarrow.value = v === 'narrow';
        }}
      />
    </Row>
  </section>
);

export default function Settings() {
  const s = session.value;
  const tabs: [string, string][] = [['', 'General']];
  if (signedIn(s)) tabs.push(['account', 'Account']);
  if (can('members.manage')) tabs.push(['members', 'Members']);
  if (can('server.read')) tabs.push(['storage', 'Storage']);
  if (can('audit.read')) tabs.push(['audit', 'Audit log']);
  const tab = tabs.find(([id]) => id === param('tab'))?.[0] ?? '';
  return (
    <div class="page settings">
      <div class="head">
        <h1>Settings</h1>
        {tabs.length > 1 && (
          <Seg
            label="Settings section"
            value={tab}
            options={tabs}
            onPick={(id) => go('/settings', { tab: id || undefined })}
          />
        )}
        <span class="sub">
          {!s
            ? ''
            : signedIn(s)
              ? `signed in as ${s.user || s.role}`
              : s.auth === 'off'
                ? 'authentication is disabled on this server'
                : 'not signed in, read-only access'}
        </span>
        {canSignIn(s) && (
          <button
            type="button"
            class="ctl sm primary"
            onClick={() => {
              floating.value = 'login';
            }}
          >
            Sign in
          </button>
        )}
      </div>
      {tab === '' && (
        <>
          <BrowserPanel />
          {(can('keys.manage') || !signedIn(s)) && <KeysPanel may={can('keys.manage')} />}
          {(can('users.manage') || !signedIn(s)) && <UsersPanel may={can('users.manage')} />}
        </>
      )}
      {tab === 'account' && (
        <>
          {s?.account === 'local' && <PasswordPanel />}
          <SessionsPanel />
        </>
      )}
      {tab === 'members' && (
        <>
          <MembersPanel />
          <InvitationsPanel />
        </>
      )}
      {tab === 'storage' && <StoragePanel />}
      {tab === 'audit' && <AuditPanel />}
    </div>
  );
}
