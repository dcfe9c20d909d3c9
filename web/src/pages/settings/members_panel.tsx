// The selected tenant's members and pending invitations.
import { useState } from 'preact/hooks';
import {
  TENANT_ROLES,
  createInvitation,
  listInvitations,
  listMembers,
  removeMember,
  revokeInvitation,
  setMemberRole,
} from '../../api/team.ts';
import type { CreatedInvitation, TenantRole } from '../../api/types.ts';
import { clock } from '../../lib/timespec.ts';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Copyable } from '../../parts/copyable.tsx';
import { useAsk } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { accessChanges, reloadAccess } from './access_changes.ts';
import { ListPanel, report } from './list_panel.tsx';

const roleTitle = (role: string): string => TENANT_ROLES[role as TenantRole]?.title ?? role;
const rolesText = (roles: string[]): string => roles.map(roleTitle).join(', ');

function RoleSelect(props: { label: string; roles: string[]; onPick: (role: TenantRole) => void }) {
  const value = props.roles.join();
  return (
    <select
      class="inp"
      aria-label={props.label}
      value={value}
      onChange={(e) => props.onPick(e.currentTarget.value as TenantRole)}
    >
      {!(value in TENANT_ROLES) && <option value={value}>{rolesText(props.roles)}</option>}
      {Object.keys(TENANT_ROLES).map((role) => (
        <option key={role} value={role}>
          {roleTitle(role)}
        </option>
      ))}
    </select>
  );
}

export function MembersPanel() {
  const turn = accessChanges.value,
    [removing, setRemoving] = useState('');
  const loaded = useAsk(listMembers, [turn]).value,
    reload = reloadAccess;
  return (
    <ListPanel
      title="Members"
      sub={loaded.data ? `of the tenant ${loaded.data.tenant}` : ''}
      loaded={loaded}
      reload={reload}
      columns={['Name', 'Sign-in', 'Role', '']}
      empty="No members yet. Invite the first one below."
      rows={loaded.data?.members.map((member) => (
        <tr key={member.name}>
          <td class="name why" title={member.name}>
            {member.name}
          </td>
          <td class="dim">
            {!member.enabled ? 'Disabled' : member.sso ? 'Single sign-on' : 'Password'}
          </td>
          <td>
            {member.read_only_reason ? (
              rolesText(member.roles)
            ) : (
              <RoleSelect
                label={`Role of ${member.name}`}
                roles={member.roles}
                onPick={(role) =>
                  report(setMemberRole(member.name, role), `Role of ${member.name} changed`, reload)
                }
              />
            )}
          </td>
          <td class="num">
            {member.read_only_reason ? (
              <span class="faint">{member.read_only_reason}</span>
            ) : (
              <button type="button" class="ctl sm danger" onClick={() => setRemoving(member.name)}>
                Remove…
              </button>
            )}
          </td>
        </tr>
      ))}
      below={
        removing && (
          <Ask
            title={`Remove “${removing}” from this tenant?`}
            verb="Remove member"
            danger
            onClose={() => setRemoving('')}
            run={() => removeMember(removing).then(reload)}
          >
            <p class="dim">
              Access ends immediately, also for the editor keys that this member created. Their
              ingest and read keys stay valid until you revoke them.
            </p>
          </Ask>
        )
      }
    />
  );
}

function InviteDialog(props: {
  onCreated: (invitation: CreatedInvitation) => void;
  onClose: () => void;
}) {
  const [role, setRole] = useState<TenantRole>('viewer'),
    [note, setNote] = useState('');
  return (
    <Ask
      title="Invite a member"
      verb="Create link"
      onClose={props.onClose}
      run={() => createInvitation(role, note.trim()).then(props.onCreated)}
    >
      <Fld label="Note" hint="Optional: who the link is for. Belfry sends no email.">
        <input
          class="inp"
          data-first
          maxLength={64}
          value={note}
          onInput={(e) => setNote(e.currentTarget.value)}
        />
      </Fld>
      <Fld label="Role" hint={TENANT_ROLES[role].rights}>
        <RoleSelect label="Role" roles={[role]} onPick={setRole} />
      </Fld>
    </Ask>
  );
}

export function InvitationsPanel() {
  const turn = accessChanges.value,
    [inviting, setInviting] = useState(false),
    [created, setCreated] = useState<CreatedInvitation | null>(null);
  const loaded = useAsk(listInvitations, [turn, created]).value,
    reload = reloadAccess;
  const invitations = loaded.data?.invitations;
  return (
    <ListPanel
      title="Invitations"
      sub="each link works once"
      loaded={loaded}
      reload={reload}
      actions={
        <button type="button" class="ctl sm primary" onClick={() => setInviting(true)}>
          Invite…
        </button>
      }
      above={
        created &&
        invitations?.some(({ id }) => id === created.id) && (
          <div class="pbox" role="status">
            <span class="small c-bronze">Copy the link now. It will not be shown again.</span>
            <Copyable text={created.url} what="Invitation link" />
          </div>
        )
      }
      columns={['Note', 'Role', 'Invited by', 'Expires', '']}
      empty="No pending invitations"
      rows={invitations?.map((invitation) => (
        <tr key={invitation.id}>
          <td class="name why" title={invitation.note}>
            {invitation.note || '–'}
          </td>
          <td>{roleTitle(invitation.role)}</td>
          <td class="dim" data-head="Invited by">
            {invitation.created_by}
          </td>
          <td class="dim" data-head="Expires">
            {clock(invitation.expires_ms, serverNow())}
          </td>
          <td class="num">
            <button
              type="button"
              class="ctl sm danger"
              onClick={() => report(revokeInvitation(invitation.id), 'Invitation revoked', reload)}
            >
              Revoke
            </button>
          </td>
        </tr>
      ))}
      below={inviting && <InviteDialog onCreated={setCreated} onClose={() => setInviting(false)} />}
    />
  );
}
