// Says which parts of capture are unavailable, and gives the command that enables them.
import type { CaptureStatus } from '../../api/pxl.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { Ico } from '../../parts/icon.tsx';

export function CaptureNotice({ status }: { status: CaptureStatus }) {
  const inactive = status.enabled ? status.probes.filter((p) => !p.active) : [];
  if (status.enabled && !inactive.length) return null;
  const reasons = (
      <ul>
        {inactive.map((p) => (
          <li key={p.name}>
            <b>{p.name}</b>: {p.reason}
          </li>
        ))}
      </ul>
    ),
    command = status.enable_command && <Copyable text={status.enable_command} what="Command" />;
  if (!status.enabled)
    return (
      <section class="panel px-notice" aria-label="Capture status">
        <h2 class="h2">Capture is off</h2>
        <p>
          Requests, connections, process statistics and CPU profiles are not being recorded. Scripts
          can still read Belfry’s metrics, logs, spans and alarms. To enable capture, run:
        </p>
        {command}
      </section>
    );
  return (
    <details class="panel px-notice" open={inactive.length * 2 >= status.probes.length}>
      <summary>
        <Ico n="alert" s c="c-warn" />
        <span>Unavailable: {inactive.map((p) => p.name).join(', ')}</span>
        <Ico n="down" s />
      </summary>
      {reasons}
      {command && <p>To run capture with the required privileges:</p>}
      {command}
    </details>
  );
}
