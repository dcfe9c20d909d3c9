// Starts and stops the recording of a service's headers, bodies and SQL values in metadata mode.
import { useState } from 'preact/hooks';
import type { EntityDetail } from '../../api/entities.ts';
import { changeRecording } from '../../api/pxl.ts';
import { can, deniedHint } from '../../api/session.ts';
import { plural } from '../../lib/units.ts';
import { usePoll } from '../../state/live.ts';

const REFRESH_MS = 15_000,
  SCOPE_KEYS = ['service_namespace', 'environment'];

export default function RecordValues(props: { entity: EntityDetail }) {
  // A recording selects processes, and a dependency that is named after its address has none.
  if (props.entity.type === 'dependency' && /[.:]/.test(props.entity.name))
    return (
      <p class="small faint">To see values in metadata mode, record a service that calls it.</p>
    );
  return can('pxl.read') ? <Control {...props} /> : null;
}

function Control({ entity }: { entity: EntityDetail }) {
  const [changes, setChanges] = useState(0),
    [error, setError] = useState(''),
    // The selector has these only if another service has the same name.
    scope = Object.fromEntries(
      Object.entries(entity.selectors.capture).filter(([key]) => SCOPE_KEYS.includes(key)),
    ),
    state = usePoll((s) => changeRecording(entity.name, scope, 'GET', s), REFRESH_MS, true, [
      changes,
    ]).value.data;
  if (!state?.nodes && !state?.warnings.length) return null;
  const recording = state.remaining_ms > 0,
    allowed = can('pxl.record'),
    toggle = (): void =>
      void changeRecording(entity.name, scope, recording ? 'DELETE' : 'PUT')
        .then(
          () => setError(''),
          (e: unknown) => setError(e instanceof Error ? e.message : String(e)),
        )
        .finally(() => setChanges(changes + 1));
  return (
    <section class="tags" aria-label="Value recording">
      <button
        type="button"
        class="ctl sm"
        disabled={!allowed || !state.nodes}
        title={allowed ? undefined : deniedHint('record values')}
        onClick={toggle}
      >
        {recording ? 'Stop recording' : 'Record values for 15 minutes'}
      </button>
      <span class="small faint" role="status">
        {recording
          ? `Storing headers, bodies and SQL values for ${plural(Math.ceil(state.remaining_ms / 60_000), 'more minute')}.`
          : 'Capture stores only metadata. A recording adds headers, bodies and SQL values, and is audited.'}
        {entity.type === 'dependency' && ' It covers every captured instance, in all environments.'}
      </span>
      {[error, ...state.warnings].filter(Boolean).map((text) => (
        <span key={text} class="small c-alarm">
          {text}
        </span>
      ))}
    </section>
  );
}
