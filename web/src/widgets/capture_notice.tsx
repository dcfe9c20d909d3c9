// Says which parts of capture are unavailable, and how to enable them.
import { useState } from 'preact/hooks';
import { capturesRequests, type CaptureStatus } from '../api/pxl.ts';
import { plural } from '../lib/units.ts';
import { Copyable } from '../parts/copyable.tsx';
import { Ico } from '../parts/icon.tsx';
import { Pop } from '../parts/pop.tsx';
import { useAsk } from '../state/live.ts';
import { href, param } from '../state/url.ts';

const inactiveProbes = (s: CaptureStatus): CaptureStatus['probes'] =>
  s.probes.filter((p) => !p.active);

/** Probes that are inactive for the same reason share an entry. */
function Reasons({ status }: { status: CaptureStatus }) {
  const probes = inactiveProbes(status);
  return (
    <ul>
      {[...new Set(probes.map((p) => p.reason))].map((reason) => {
        const group = probes.filter((p) => p.reason === reason);
        return (
          <li key={reason}>
            <b>{group.map((p) => p.name).join(', ')}</b>: {reason}
            <div class="faint">{group[0]!.remedy}</div>
          </li>
        );
      })}
    </ul>
  );
}

export function CaptureNotice({ status }: { status: CaptureStatus }) {
  const { data: agents, error } = useAsk(
    status.enabled ? null : async (s) => (await import('./fleet.tsx')).countCapturingAgents(s),
    [status.enabled, param('tenant')],
  ).value;
  const problem = status.probes[0]?.reason;
  if (capturesRequests(status))
    return problem ? <p class="panel px-notice">Warning: {problem}</p> : null;
  if (!status.enabled && agents === null && !error) return null;
  if (agents)
    return (
      <p class="small faint">
        This server does not capture traffic. Captured rows come from{' '}
        <a class="link" href={href('/agents')}>
          {plural(agents, 'agent')}
        </a>
        .
      </p>
    );
  if (!status.enable_command)
    return <p class="panel px-notice">Only the default tenant sees this server’s captured data.</p>;
  return (
    <section class="panel px-notice" aria-label="Capture status">
      <h2 class="h2">{status.enabled ? 'Requests are not being captured' : 'Capture is off'}</h2>
      {status.enabled ? (
        <Reasons status={status} />
      ) : (
        <p>
          Requests, connections, process statistics and CPU profiles are not being recorded. Scripts
          can still read Belfry’s metrics, logs, spans and alarms.
        </p>
      )}
      <p>To enable capture, start the server with:</p>
      <Copyable text={status.enable_command} what="Command" />
    </section>
  );
}

export function InactiveProbes({ status }: { status: CaptureStatus }) {
  const [open, setOpen] = useState(false),
    count = inactiveProbes(status).length;
  if (!count || !capturesRequests(status)) return null;
  return (
    <span class="anchor">
      <button
        type="button"
        class="ctl sm ghost"
        aria-haspopup="dialog"
        aria-expanded={open}
        onClick={() => setOpen(!open)}
      >
        {plural(count, 'probe')} inactive
        <Ico n="down" s />
      </button>
      {open && (
        <Pop label="Inactive probes" right wide onClose={() => setOpen(false)}>
          <div class="px-notice">
            <Reasons status={status} />
          </div>
        </Pop>
      )}
    </span>
  );
}
