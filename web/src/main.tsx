import { computed } from '@preact/signals';
import { render } from 'preact';
import {
  loadSession,
  login,
  providerError,
  readProviderError,
  refreshActions,
  session,
} from './api/session.ts';
import { holdRequestsUntil, isAbort, messageOf, needLogin, ApiError } from './api/http.ts';
import { later } from './parts/later.tsx';
import { App } from './shell/app.tsx';
import { floating } from './state/floating.ts';
import { startKeyboard } from './state/keyboard.ts';
import { startFrame } from './state/live.ts';
import { toast } from './state/toast.ts';
import { page, param } from './state/url.ts';

// The login link's token is in the fragment, which no server and no Referer ever sees; it leaves the URL before anything else happens.
const token = /^#t=(.+)$/.exec(location.hash)?.[1];
const invitation = /^#invite=([a-z0-9]+)/.exec(location.hash)?.[1];
if (token || invitation) history.replaceState(null, '', location.pathname + location.search);
// Pasting a link into an open tab changes only the fragment.
addEventListener('hashchange', () => /^#(t|invite)=/.test(location.hash) && location.reload());
const InvitationDialog = later(() => import('./shell/invitation.tsx'));

async function start(): Promise<void> {
  try {
    if (token) {
      const s = await login(decodeURIComponent(token));
      toast({ kind: 'ok', text: 'Signed in', detail: s.user ? `as ${s.user}` : '' });
      return;
    }
  } catch (e) {
    if (e instanceof ApiError && e.status === 401)
      toast({
        kind: 'error',
        text: 'This login link is invalid or was already used',
        detail: 'Run belfry open on the server to get a new link.',
      });
    else if (!isAbort(e)) toast({ kind: 'error', text: 'Sign-in failed', detail: messageOf(e) });
  }
  needLogin.value = false;
  // Without an answer the pages say themselves what they miss.
  await loadSession().catch(() => undefined);
  readProviderError();
  if (providerError.value && !needLogin.value) floating.value = 'login';
}

// A user's actions differ between tenants.
computed(() => param('tenant')).subscribe(() => {
  if (session.peek()) loadSession().catch(() => undefined);
});
// An administrator can change the user's role at any time.
computed(() => page.value?.path).subscribe(refreshActions);
addEventListener('focus', refreshActions);
const started = start();
holdRequestsUntil(started);
startKeyboard();
render(
  <>
    <App />
    {invitation && <InvitationDialog token={invitation} />}
  </>,
  document.getElementById('app')!,
);
void started.finally(startFrame);
