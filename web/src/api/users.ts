import { ask, get } from './http.ts';
import type { Responses, User } from './types.ts';

export type { User };

interface Rights {
  project?: string;
  roles?: string[];
  password?: string;
  enabled?: boolean;
}
const U = '/api/v1/belfry/users';
export const listUsers = async (
  s?: AbortSignal,
): Promise<Omit<Responses['GET users'], 'effective_roles'>> => {
  const r = await get<Responses['GET users']>(U, s);
  return { users: r.users, roles: r.effective_roles ?? r.roles };
};
export const addUser = async (u: { name: string } & Rights): Promise<void> => {
  await ask(U, { method: 'POST', body: u });
};
export const changeUser = async (name: string, u: Rights): Promise<void> => {
  await ask(`${U}/${encodeURIComponent(name)}`, { method: 'PUT', body: u });
};
export const removeUser = async (name: string): Promise<void> => {
  await ask(`${U}/${encodeURIComponent(name)}`, { method: 'DELETE' });
};
