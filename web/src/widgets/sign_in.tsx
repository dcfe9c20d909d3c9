// Captured data requires authentication, even where the rest of Belfry can be read without it.
import type { ComponentChildren } from 'preact';
import { canSignIn, session } from '../api/session.ts';
import { Empty } from '../parts/empty.tsx';
import { floating } from '../state/floating.ts';

export const mayRunScripts = (): boolean => session.value !== null && !canSignIn(session.value);

export const SignInPrompt = (): ComponentChildren =>
  session.value && (
    <Empty
      icon="key"
      title="Sign in to run PxL scripts"
      actions={
        <button
          type="button"
          class="ctl sm primary"
          onClick={() => {
            floating.value = 'login';
          }}
        >
          Sign in
        </button>
      }
    >
      Captured traffic requires authentication, even from the server’s own host.
    </Empty>
  );
