// Add data → Another host: the command, systemd unit or manifest that the server generates. Loaded on first use.
import { useState } from 'preact/hooks';
import { getAgents, getInstallText, type InstallOptions } from '../../api/agents.ts';
import { inert } from '../../lib/logs/line.ts';
import { ago } from '../../lib/timespec.ts';
import { plural } from '../../lib/units.ts';
import { Fld } from '../../parts/ask.tsx';
import { Check } from '../../parts/check.tsx';
import { Copyable } from '../../parts/copyable.tsx';
import { Seg } from '../../parts/seg.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useAsk, usePoll } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { href, param } from '../../state/url.ts';

const KEY_PLACEHOLDER = 'bf_i_...',
  POLL_MS = 5000;
const FORMATS = [
  ['command', 'Command'],
  ['systemd', 'systemd unit'],
  ['kubernetes', 'Kubernetes manifest'],
] as const;
const PORTS = [
  ['otlp', 'OpenTelemetry'],
  ['jaeger', 'Jaeger'],
  ['zipkin', 'Zipkin'],
  ['datadog', 'Datadog'],
  ['xray', 'X-Ray'],
  ['haystack', 'Haystack'],
  ['monasca', 'Monasca'],
  ['statsd', 'StatsD'],
  ['graphite', 'Graphite'],
  ['syslog', 'Syslog'],
  ['fluent', 'Fluent'],
  ['gelf', 'GELF'],
] as const;
const INSTRUCTIONS = {
  command: 'Install Belfry on the host, stop the package’s belfry service, then run:',
  systemd: 'Install Belfry on the host, then follow the comments in this unit:',
  kubernetes: 'Apply this manifest with kubectl apply -f. It runs one agent on every node:',
};

function NewestAgent() {
  const l = usePoll(getAgents, POLL_MS, false, [param('tenant')]).value,
    agents = l.data?.agents ?? [],
    newest = [...agents].sort((a, b) => b.registered_ms - a.registered_ms)[0],
    on = newest?.state === 'healthy';
  return (
    <div class={'light' + (on ? ' on' : '')} role="status">
      {on ? <Glyph s="ok" /> : <i class="dot-w" />}
      {newest ? (
        <span class="break">
          <b>{plural(agents.length, 'agent')}.</b> The newest is{' '}
          <a class="link" href={href('/agents', { sel: newest.id })}>
            {inert(newest.name)}
          </a>
          , registered {ago(newest.registered_ms, serverNow())}.
        </span>
      ) : (
        <span>
          <b>{l.error ? 'Unknown' : 'Waiting for the first agent.'}</b>{' '}
          <span class="dim">{l.error || 'This status updates when an agent registers.'}</span>
        </span>
      )}
    </div>
  );
}

export default function AgentInstall({
  origin,
  apiKey,
}: {
  origin: string;
  apiKey: string | null;
}) {
  const [options, setOptions] = useState<InstallOptions>({
      format: 'command',
      url: origin,
      site: '',
      image: '',
      capture: false,
      monitors: false,
      ports: [],
    }),
    set = (change: Partial<InstallOptions>): void => setOptions({ ...options, ...change }),
    l = useAsk((s) => getInstallText(options, s), [options]).value;
  const input = (field: 'url' | 'site' | 'image', placeholder?: string) => (
    <input
      class="inp"
      value={options[field]}
      placeholder={placeholder}
      autocomplete="off"
      spellcheck={false}
      onInput={(e) => set({ [field]: e.currentTarget.value })}
    />
  );
  return (
    <>
      <NewestAgent />
      <div class="opts">
        <Fld
          label="Server URL"
          hint={
            /\/\/(localhost|127\.|\[::1\])/.test(options.url) ? (
              <span class="c-warn">Other hosts cannot reach a loopback address.</span>
            ) : (
              'The agent connects to it. Use HTTPS with capture.'
            )
          }
        >
          {input('url')}
        </Fld>
        <Fld label="Site" hint="Optional. Shown in the agent registry.">
          {input('site', 'eu-west-1')}
        </Fld>
        {options.format === 'kubernetes' && (
          <Fld label="Container image" hint="The cluster must be able to pull it.">
            {input('image', 'registry/belfry:tag')}
          </Fld>
        )}
      </div>
      <div class="step">
        <Check checked={options.capture} onChange={(capture) => set({ capture })}>
          Capture traffic with eBPF, for Live and PxL scripts
        </Check>
        <Check checked={options.monitors} onChange={(monitors) => set({ monitors })}>
          Run uptime monitors from this host
        </Check>
      </div>
      <div class="step" role="group" aria-labelledby="agent-ports">
        <span id="agent-ports" class="small dim">
          Local applications can send to port 2353. Also open the standard ports of:
        </span>
        <div class="prow">
          {PORTS.map(([id, title]) => (
            <Check
              key={id}
              checked={options.ports.includes(id)}
              onChange={(on) =>
                set({ ports: on ? [...options.ports, id] : options.ports.filter((p) => p !== id) })
              }
            >
              {title}
            </Check>
          ))}
        </div>
      </div>
      <div class="prow">
        <Seg
          label="Format"
          value={options.format}
          options={FORMATS}
          onPick={(format) => set({ format })}
        />
      </div>
      {l.error ? (
        <p class="stale-note bad break" role="alert">
          <Glyph s="alarm" />
          {inert(l.error)}
        </p>
      ) : (
        l.data && (
          <div class={'step install' + (l.loading ? ' stale' : '')}>
            <span class="small dim">{INSTRUCTIONS[options.format]}</span>
            <Copyable
              what={FORMATS.find(([format]) => format === options.format)![1]}
              text={l.data.trimEnd().replace(KEY_PLACEHOLDER, () => apiKey ?? KEY_PLACEHOLDER)}
            />
          </div>
        )
      )}
    </>
  );
}
