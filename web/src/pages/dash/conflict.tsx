// Somebody saved the same dashboard meanwhile: both versions exist, and a person decides.
import type { Stored } from '../../api/dashboards.ts';
import { ago } from '../../lib/timespec.ts';
import { Modal } from '../../parts/pop.tsx';
import { serverNow } from '../../state/time.ts';

export function Conflict({
  theirs,
  onClose,
  onMine,
  onCopy,
  onTheirs,
}: {
  theirs: Stored | 'gone';
  onClose: () => void;
  onMine: (version: number) => void;
  onCopy: () => void;
  onTheirs: (s: Stored) => void;
}) {
  if (theirs === 'gone')
    return (
      <Modal label="Dashboard deleted" onClose={onClose}>
        <div class="pbox ask">
          <h2 class="h2">This dashboard was deleted while you were editing</h2>
          <p class="dim">Your changes have not been lost.</p>
          <div class="prow">
            <button type="button" class="ctl primary" data-first onClick={onCopy}>
              Save as new dashboard
            </button>
            <button type="button" class="ctl ghost" onClick={onClose}>
              Keep editing
            </button>
          </div>
        </div>
      </Modal>
    );
  return (
    <Modal label="Edit conflict" onClose={onClose}>
      <div class="pbox ask">
        <h2 class="h2">
          {theirs.updated_by || 'Another user'} saved version {theirs.version}{' '}
          {ago(theirs.updated_ms, serverNow())}
        </h2>
        <p class="dim">You edited an older version. Choose which changes to keep.</p>
        <div class="prow">
          <button type="button" class="ctl" onClick={() => onMine(theirs.version)}>
            Overwrite
          </button>
          <button type="button" class="ctl primary" data-first onClick={onCopy}>
            Save as a copy
          </button>
          <button type="button" class="ctl" onClick={() => onTheirs(theirs)}>
            Discard my changes
          </button>
          <button type="button" class="ctl ghost" onClick={onClose}>
            Keep editing
          </button>
        </div>
      </div>
    </Modal>
  );
}
