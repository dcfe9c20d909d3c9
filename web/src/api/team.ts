import { ask, get, qs } from './http.ts';
import { loadSession } from './session.ts';
import type { AuditPage, CreatedInvitation, Invitation, Responses, TenantRole } from './types.ts';

const API = '/api/v1/belfry/';
const send = async <T = void>(method: string, path: string, body?: unknown): Promise<T> =>
  (await ask<T>(API + path, { method, body })).body;

export const TENANT_ROLES: Record<TenantRole, { title: string; rights: string }> = {
  viewer: { title: 'Viewer', rights: 'Reads telemetry, alarms and dashboards' },
  editor: { title: 'Editor', rights: 'Changes dashboards, alarms, receivers and monitors' },
  'tenant-admin': {
    title: 'Tenant admin',
    rights: 'Edits, manages members and keys, and reads the audit log',
  },
};

export const listMembers = (signal?: AbortSignal) =>
  get<Responses['GET members']>(API + 'members', signal);
export const setMemberRole = (name: string, role: TenantRole) =>
  send('PUT', 'members/' + encodeURIComponent(name), { role });
export const removeMember = (name: string) => send('DELETE', 'members/' + encodeURIComponent(name));

export const listInvitations = (signal?: AbortSignal) =>
  get<Responses['GET invitations']>(API + 'invitations', signal);
export const createInvitation = (role: TenantRole, note: string) =>
  send<CreatedInvitation>('POST', 'invitations', { role, note });
export const revokeInvitation = (id: string) => send('DELETE', 'invitations/' + id);
export const inspectInvitation = (token: string) =>
  send<Invitation>('POST', 'invitations/inspect', { token });
export const acceptInvitation = (body: { token: string; user: string; password: string }) =>
  send('POST', 'invitations/accept', body);

export async function changePassword(current: string, password: string): Promise<void> {
  await send('PUT', 'account/password', { current_password: current, password });
  await loadSession();
}
export const listSessions = (all: boolean, signal?: AbortSignal) =>
  get<Responses['GET sessions']>(`${API}sessions?all=${all}`, signal);
export const endSession = (id: string) => send('DELETE', 'sessions/' + id);
export const endOtherSessions = () => send('DELETE', 'sessions');

export const searchAudit = (
  filter: Record<string, string | number | undefined>,
  signal?: AbortSignal,
) => get<AuditPage>(`${API}audit${qs(filter)}`, signal);
