import { signal } from '@preact/signals';
import { BASE, href, page } from '../state/url.ts';
import { ask, authOff, csrf, get, needLogin, signedOut } from './http.ts';
import type { Session } from './types.ts';

export type { Session };

export const session = signal<Session | null>(null);

function take(s: Session): Session {
  signedOut.value = !s.authenticated && s.auth === 'on' && !s.anonymous_read;
  authOff.value = s.auth === 'off';
  session.value = s;
  csrf.value = s.csrf;
  needLogin.value = signedOut.peek();
  return s;
}
export const loadSession = async (): Promise<Session> =>
  take(await get<Session>('/api/v1/belfry/session'));
/** Adopts a change of role. A session that has ended is left to the next request's 401. */
export function refreshActions(): void {
  const before = session.peek();
  if (!signedIn(before)) return;
  get<Session>('/api/v1/belfry/session').then(
    (now) => {
      if (
        signedIn(now) &&
        session.peek() === before &&
        JSON.stringify(now) !== JSON.stringify(before)
      )
        take(now);
    },
    () => undefined,
  );
}
export const login = async (token: string): Promise<Session> =>
  take((await ask<Session>('/api/v1/belfry/login', { method: 'POST', body: { token } })).body);
export const loginByName = async (name: string, password: string): Promise<Session> =>
  take(
    (await ask<Session>('/api/v1/belfry/login', { method: 'POST', body: { user: name, password } }))
      .body,
  );
export async function logout(): Promise<void> {
  await ask('/api/v1/belfry/logout', { method: 'POST' });
  if (session.value?.account === 'sso') location.assign(BASE + '/api/v1/belfry/oidc/logout');
  else await loadSession();
}
/** Returns to the current page after the provider's login. */
export function loginWithProvider(): void {
  const next = location.pathname.slice(BASE.length) + location.search;
  location.assign(`${BASE}/api/v1/belfry/oidc/login?next=${encodeURIComponent(next)}`);
}
/** The account's own tenants, and those that the server lists for the current role. */
export const tenantChoices = (listed: readonly string[] = []): string[] =>
  [...new Set([...listed, ...(session.value?.tenants ?? [])])].sort();
/** Reloads the page, because permissions and all cached data belong to one tenant. */
export const switchTenant = (tenant: string): void =>
  location.assign(href(page.value?.path ?? '/', { tenant, env: undefined, f: undefined }));
/** Why the last single sign-on failed. The server passes it in a cookie, which is read once. */
export const providerError = signal('');
export function readProviderError(): void {
  const cookie = document.cookie.split('; ').find((c) => c.startsWith('belfry_login_error='));
  if (!cookie) return;
  providerError.value = new URLSearchParams(cookie).get('belfry_login_error') ?? '';
  // biome-ignore lint/suspicious/noDocumentCookie: the Cookie Store API requires HTTPS
  document.cookie = 'belfry_login_error=; Path=/; Max-Age=0';
}
/** Whether the server allows this browser the action, such as `dashboards.write`. */
export const can = (action: string): boolean => session.value?.actions.includes(action) ?? false;
/** Whether the user's role lacks the action. A visitor still sees such a control, and is asked to sign in. */
export const isDenied = (action: string): boolean => signedIn(session.value) && !can(action);
/** The hint for a control that `can` disables. */
export const deniedHint = (task: string): string =>
  signedIn(session.value) ? `Your role does not allow you to ${task}` : `Sign in to ${task}`;
/** Whether signing in would change anything: the server asks for it, and nobody has. */
export const canSignIn = (s: Session | null): boolean => !!s && s.auth === 'on' && s.csrf === null;
/** Whether a login stands behind this browser; on loopback the server lets everybody read without one. */
export const signedIn = (s: Session | null): boolean => !!s && s.auth === 'on' && s.csrf !== null;
