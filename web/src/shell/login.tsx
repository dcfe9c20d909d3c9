import { useState } from 'preact/hooks';
import { ApiError, messageOf } from '../api/http.ts';
import {
  login,
  loginByName,
  loginWithProvider,
  providerError,
  session,
  type Session,
} from '../api/session.ts';
import { Mark } from '../parts/icon.tsx';
import { Modal } from '../parts/pop.tsx';
import { toast } from '../state/toast.ts';

/** Signs in with the identity provider, with a password, or with the link that the server prints. */
function LoginForm({ onDone }: { onDone?: (s: Session) => void }) {
  const [text, setText] = useState(''),
    [name, setName] = useState(''),
    [password, setPassword] = useState(''),
    [error, setError] = useState(''),
    [busy, setBusy] = useState(false);
  const attempt = async (how: () => Promise<Session>, refused: string): Promise<void> => {
    setBusy(true);
    setError('');
    providerError.value = '';
    try {
      const s = await how();
      if (s.authenticated) return onDone?.(s);
      setError('Your roles grant no access. Ask an administrator for the role viewer or editor.');
    } catch (x) {
      setError(
        x instanceof ApiError && (x.status === 401 || x.status === 404) ? refused : messageOf(x),
      );
    }
    setBusy(false);
  };
  return (
    <>
      {session.value?.sso && (
        <button type="button" class="ctl primary login-sso" onClick={loginWithProvider}>
          Sign in with {session.value.sso}
        </button>
      )}
      {providerError.value && (
        <p class="c-alarm break" role="alert">
          Single sign-on failed: {providerError.value}
        </p>
      )}
      <form
        class="login-n"
        onSubmit={(e) => {
          e.preventDefault();
          void attempt(
            () => loginByName(name.trim(), password),
            'The username or password is wrong.',
          );
        }}
      >
        <label class="field">
          <input
            value={name}
            data-first
            name="username"
            aria-label="Username"
            placeholder="Username"
            autocomplete="username"
            spellcheck={false}
            onInput={(e) => setName(e.currentTarget.value)}
          />
        </label>
        <label class="field">
          <input
            type="password"
            value={password}
            name="password"
            aria-label="Password"
            placeholder="Password"
            autocomplete="current-password"
            onInput={(e) => setPassword(e.currentTarget.value)}
          />
        </label>
        <button
          type="submit"
          class={session.value?.sso ? 'ctl' : 'ctl primary'}
          disabled={busy || !name.trim() || !password}
        >
          Sign in
        </button>
      </form>
      <p class="dim">
        No account? Run <code class="mono">belfry open</code> on the server and paste the link it
        prints.
      </p>
      <form
        onSubmit={(e) => {
          e.preventDefault();
          void attempt(
            () => login(text.trim().replace(/^.*#t=/, '')),
            'This link has expired or was already used. Run belfry open to get a new one.',
          );
        }}
      >
        <label class="field">
          <input
            value={text}
            aria-label="Login link or token"
            placeholder="http://…/#t=…"
            autocomplete="off"
            spellcheck={false}
            onInput={(e) => setText(e.currentTarget.value)}
          />
        </label>
        <button type="submit" class="ctl" disabled={busy || !text.trim()}>
          Use link
        </button>
      </form>
      {error && (
        <p class="c-alarm" role="alert">
          {error}
        </p>
      )}
    </>
  );
}

/** Shown in place of a page while the server lets nobody read without a sign-in. */
export const Login = () => (
  <div class="page">
    <section class="panel login" aria-labelledby="lg">
      <span class="login-m">
        <Mark />
      </span>
      <h1 id="lg">Sign in to Belfry</h1>
      <LoginForm />
    </section>
  </div>
);

/** The same over any page, where reading is open and changing is not. */
export const LoginDialog = ({ onClose }: { onClose: () => void }) => (
  <Modal label="Sign in" onClose={onClose}>
    <div class="login in-modal">
      <h2 class="h2">Sign in to make changes</h2>
      <LoginForm
        onDone={(s) => {
          onClose();
          toast({ kind: 'ok', text: `Signed in as ${s.user || s.role}` });
        }}
      />
    </div>
  </Modal>
);
