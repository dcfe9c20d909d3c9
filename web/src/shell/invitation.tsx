// The dialog that an invitation link opens.
import { useState } from 'preact/hooks';
import { switchTenant } from '../api/session.ts';
import { TENANT_ROLES, acceptInvitation, inspectInvitation } from '../api/team.ts';
import { Ask, Fld } from '../parts/ask.tsx';
import { NewPassword } from '../parts/new_password.tsx';
import { useAsk } from '../state/live.ts';

export default function InvitationDialog({ token }: { token: string }) {
  const { data: invitation, error } = useAsk(() => inspectInvitation(token), [token]).value;
  const [open, setOpen] = useState(true),
    [user, setUser] = useState(''),
    [password, setPassword] = useState('');
  if (!open || (!invitation && !error)) return null;
  return (
    <Ask
      title="Join Belfry"
      verb="Join"
      ready={!!user.trim() && !!password}
      onClose={() => setOpen(false)}
      run={async () => {
        await acceptInvitation({ token, user: user.trim(), password });
        switchTenant(invitation!.tenant);
      }}
    >
      {invitation ? (
        <>
          <p class="dim">
            You are invited to the tenant <b>{invitation.tenant}</b> with the role{' '}
            <b>{TENANT_ROLES[invitation.role].title}</b>. Choose a username and a password, or enter
            those of your existing account.
          </p>
          <Fld label="Username">
            <input
              class="inp"
              data-first
              autocomplete="username"
              maxLength={64}
              value={user}
              onInput={(e) => setUser(e.currentTarget.value)}
            />
          </Fld>
          <NewPassword label="Password" onChange={setPassword} />
        </>
      ) : (
        <p class="c-alarm" role="alert">
          Cannot join: {error}
        </p>
      )}
    </Ask>
  );
}
