import {
  canSignIn,
  logout,
  session,
  signedIn,
  switchTenant,
  tenantChoices,
} from '../api/session.ts';
import { Ico } from '../parts/icon.tsx';
import { Modal } from '../parts/pop.tsx';
import { pageById, SECTIONS, sectionTitle } from '../routes.ts';
import { dark, flipTheme } from '../state/theme.ts';
import { frozenUrl, paused } from '../state/time.ts';
import { copy } from '../state/toast.ts';
import { helpUrl, href } from '../state/url.ts';
import { frame } from '../state/live.ts';
import { fmt } from '../lib/units.ts';
import { floating } from '../state/floating.ts';

const ENTRIES = [
  ...SECTIONS.map((s) => ({ ...pageById(s.pages[0]!), title: sectionTitle(s) })),
  pageById('add'),
].filter((p) => !p.tab);

/** What the top bar and the rail hold on wide screens. */
export function More({ onClose }: { onClose: () => void }) {
  const f = frame.value.data;
  const act = (run: () => void) => (): void => {
    onClose();
    run();
  };
  return (
    <Modal label="More" onClose={onClose}>
      <header class="modal-h">
        <h2>More</h2>
        <span class="grow" />
        <button type="button" class="ctl sm ghost icon" aria-label="Close" onClick={onClose}>
          <Ico n="x" s />
        </button>
      </header>
      <div class="more-list">
        {ENTRIES.map((p) => (
          <a class="pi" key={p.id} href={href(p.path)} onClick={onClose}>
            <Ico n={p.icon} />
            {p.title}
          </a>
        ))}
        <button
          type="button"
          class="pi"
          onClick={act(() => {
            paused.value = !paused.value;
          })}
        >
          <Ico n={paused.value ? 'play' : 'pause'} />
          {paused.value ? 'Resume live updates' : 'Pause live updates'}
        </button>
        <button
          type="button"
          class="pi"
          onClick={act(() => {
            void copy(frozenUrl(), 'Link');
          })}
        >
          <Ico n="share" />
          Copy link
        </button>
        <button type="button" class="pi" onClick={act(flipTheme)}>
          <Ico n={dark.value ? 'sun' : 'moon'} />
          {dark.value ? 'Light theme' : 'Dark theme'}
        </button>
        {tenantChoices(frame.value.data?.tenants)
          .filter((tenant) => tenant !== session.value?.tenant)
          .map((tenant) => (
            <button type="button" class="pi" key={tenant} onClick={() => switchTenant(tenant)}>
              <Ico n="user" />
              Switch to tenant {tenant}
            </button>
          ))}
        {signedIn(session.value) && (
          <button type="button" class="pi" onClick={() => void logout().then(onClose)}>
            <Ico n="user" />
            Sign out
          </button>
        )}
        {canSignIn(session.value) && (
          <button
            type="button"
            class="pi"
            onClick={() => {
              floating.value = 'login';
            }}
          >
            <Ico n="user" />
            Sign in
          </button>
        )}
        <button
          type="button"
          class="pi"
          onClick={() => {
            floating.value = 'help';
          }}
        >
          <Ico n="help" />
          Keyboard shortcuts
        </button>
        <a class="pi" href={helpUrl()} target="_blank" rel="noopener" onClick={onClose}>
          <Ico n="book" />
          Help for this page
        </a>
      </div>
      {f && (
        <p class="pop-p">
          {f.node}, Belfry {f.version}, ingesting {fmt(f.received_per_s, 'per_s')}
        </p>
      )}
    </Modal>
  );
}
