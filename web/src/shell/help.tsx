import { Fragment } from 'preact';
import { KEYS } from '../keys.ts';
import { Ico } from '../parts/icon.tsx';
import { Modal } from '../parts/pop.tsx';
import { singleKeys } from '../state/theme.ts';

const GROUPS = [...new Set(KEYS.map((k) => k.group))];
const NICE: Record<string, string> = {
  ArrowLeft: '←',
  ArrowRight: '→',
  ArrowUp: '↑',
  ArrowDown: '↓',
  Escape: 'Esc',
  Enter: '⏎',
};
export const keyCaps = (keys: string) =>
  keys.split(' ').map((k, i) => (
    <span class="key" key={i}>
      {NICE[k] ?? k.replace(/\+/g, ' ')}
    </span>
  ));

export const Help = ({ onClose }: { onClose: () => void }) => (
  <Modal label="Keyboard shortcuts" onClose={onClose}>
    <header class="modal-h">
      <h2>Keyboard shortcuts</h2>
      <span class="faint small">
        single-key shortcuts are inactive while you type
        {singleKeys.value ? '' : '; they are disabled in Settings'}
      </span>
      <span class="grow" />
      <button
        type="button"
        class="ctl sm ghost icon"
        aria-label="Close"
        data-first
        onClick={onClose}
      >
        <Ico n="x" s />
      </button>
    </header>
    <div class="help-cols">
      {GROUPS.map((g) => (
        <section key={g}>
          <h3 class="label">{g}</h3>
          <dl class="help-dl">
            {KEYS.filter((k) => k.group === g).map((k) => (
              <Fragment key={k.id}>
                <dt>
                  {k.keys.map((x, i) => (
                    <span key={x}>
                      {i > 0 && <span class="faint"> or </span>}
                      {keyCaps(x)}
                    </span>
                  ))}
                </dt>
                <dd>{k.does}</dd>
              </Fragment>
            ))}
          </dl>
        </section>
      ))}
      <section>
        <h3 class="label">Charts</h3>
        <dl class="help-dl">
          <dt>Drag</dt>
          <dd>Select a range and list correlated metrics</dd>
          <dt>Double-click</dt>
          <dd>Return to the previous range</dd>
          <dt>Shift-wheel</dt>
          <dd>Zoom</dd>
          <dt>
            <span class="key">←</span> <span class="key">→</span>
          </dt>
          <dd>Move the crosshair in the focused chart</dd>
        </dl>
      </section>
    </div>
  </Modal>
);
