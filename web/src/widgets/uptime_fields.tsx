// The fields of an uptime monitor, for the alarm form and the edit dialog.
import { useState } from 'preact/hooks';
import { getAgents } from '../api/agents.ts';
import type { MonitorType } from '../api/uptime.ts';
import { inert } from '../lib/logs/line.ts';
import { Fld } from '../parts/ask.tsx';
import { Check } from '../parts/check.tsx';
import { Duration, NumberInput } from '../parts/field.tsx';
import { Seg } from '../parts/seg.tsx';
import { useAsk } from '../state/live.ts';
import { HeartbeatOptions, HttpOptions } from './uptime_options.tsx';
import {
  defaultName,
  LOCATIONS_MAX,
  SERVER_LOCATION,
  settingsOf,
  TYPE_NAMES,
  type Draft,
} from './uptime_settings.ts';

/** Label, placeholder and hint of the target field. */
const TARGETS = {
  http: ['URL', 'example.org/health', 'Down if the request fails or the status is not accepted.'],
  tcp: ['Host and port', 'db.example.org:5432', 'Down if the connection fails.'],
  ping: ['Host', 'gateway.example.org', 'Down if no ICMP reply arrives.'],
  certificate: [
    'Host or URL',
    'example.org',
    'Down if the certificate is invalid or expires soon.',
  ],
} as const;
/** A longer list of locations gets a search field. */
const LOCATIONS_SHOWN = 8,
  MATCHES_MAX = 50;

export function UptimeFields({
  d,
  onChange,
  onTargetBlur,
  savedName,
}: {
  d: Draft;
  onChange: (update: (old: Draft) => Draft) => void;
  onTargetBlur?: () => void;
  savedName?: string;
}) {
  const set = (change: Partial<Draft>): void => onChange((old) => ({ ...old, ...change }));
  const input = (field: 'name' | 'target' | 'keyword', placeholder: string) => (
    <input
      class="inp"
      value={d[field]}
      placeholder={placeholder}
      data-first={field === 'target' || undefined}
      autocomplete="off"
      spellcheck={false}
      onBlur={field === 'target' ? onTargetBlur : undefined}
      onInput={(e) => set({ [field]: e.currentTarget.value })}
    />
  );
  const duration = (label: string, field: 'interval_ms' | 'timeout_ms' | 'retry_interval_ms') => (
    <Duration
      key={field}
      label={label}
      ms={d[field]}
      none=""
      onChange={(ms) => set({ [field]: ms })}
    />
  );
  return (
    <>
      <div class="prow">
        <Seg
          label="Type"
          value={d.type}
          options={Object.entries(TYPE_NAMES) as [MonitorType, string][]}
          onPick={(type) => set({ type })}
        />
      </div>
      {d.type !== 'heartbeat' && (
        <Fld label={TARGETS[d.type][0]} hint={TARGETS[d.type][2]}>
          {input('target', TARGETS[d.type][1])}
        </Fld>
      )}
      <Fld
        label="Name"
        hint={savedName && settingsOf(d).name !== savedName && 'Renaming starts a new history.'}
      >
        {input(
          'name',
          d.type === 'heartbeat' ? 'required' : defaultName(d) || 'defaults to the target',
        )}
      </Fld>
      {d.type === 'heartbeat' ? (
        <HeartbeatOptions draft={d} set={set} />
      ) : (
        <>
          <div class="fld-3 timing">
            {duration('Interval', 'interval_ms')}
            {duration('Timeout', 'timeout_ms')}
            <Fld label="Retries">
              <NumberInput
                label="Retries"
                class=""
                value={d.retries}
                least={0}
                whole
                onChange={(retries) => set({ retries: retries ?? 0 })}
              />
            </Fld>
            {d.retries > 0 && duration('Retry after', 'retry_interval_ms')}
          </div>
          {d.type === 'http' && (
            <div class="step">
              <Fld label="Keyword">
                {input('keyword', 'optional text that the body must contain')}
              </Fld>
              <Check
                checked={d.follow_redirects}
                onChange={(follow_redirects) => set({ follow_redirects })}
              >
                Follow redirects
              </Check>
            </div>
          )}
          {(d.type === 'http' || d.type === 'certificate') && (
            <Check checked={d.verify_tls} onChange={(verify_tls) => set({ verify_tls })}>
              Verify the TLS certificate
            </Check>
          )}
          {d.type === 'certificate' && (
            <Fld label="Minimum validity in days">
              <NumberInput
                label="Minimum validity in days"
                value={d.certificate_days}
                least={0}
                whole
                onChange={(days) => set({ certificate_days: days ?? 0 })}
              />
            </Fld>
          )}
          {d.type === 'http' && <HttpOptions draft={d} set={set} />}
          <Locations chosen={d.locations} onChange={(locations) => set({ locations })} />
        </>
      )}
    </>
  );
}

function Locations({
  chosen,
  onChange,
}: {
  chosen: readonly string[];
  onChange: (locations: string[]) => void;
}) {
  const l = useAsk(getAgents, []).value,
    [search, setSearch] = useState(''),
    [initial] = useState(chosen),
    agents = new Map(l.data?.agents.filter((a) => a.monitors).map((a) => [a.name, a])),
    // An assigned agent stays in the list after it was retired, so that it can be removed.
    all = [...new Set([SERVER_LOCATION, ...initial, ...agents.keys()])];
  const note = (name: string): string => {
    const agent = agents.get(name);
    if (name === SERVER_LOCATION) return 'this server';
    if (!agent) return l.data ? 'not available' : '';
    return [agent.site, agent.state === 'silent' && 'silent'].filter(Boolean).join(', ');
  };
  const matches = new Set(
    all
      .filter((name) => `${name} ${note(name)}`.toLowerCase().includes(search.toLowerCase()))
      .slice(0, MATCHES_MAX),
  );
  return (
    <div class="fld" role="group" aria-label="Locations">
      <span class="label">Locations</span>
      {all.length > LOCATIONS_SHOWN && (
        <input
          class="inp"
          aria-label="Find a location"
          placeholder={`Search ${all.length} locations by name or site`}
          value={search}
          onInput={(e) => setSearch(e.currentTarget.value)}
          onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()}
        />
      )}
      <div class="locations">
        {all
          .filter((name) => matches.has(name) || chosen.includes(name))
          .map((name) => (
            <Check
              key={name}
              checked={chosen.includes(name)}
              disabled={chosen.length >= LOCATIONS_MAX && !chosen.includes(name)}
              onChange={(on) => onChange(on ? [...chosen, name] : chosen.filter((c) => c !== name))}
            >
              {inert(name)} <span class="faint">{inert(note(name))}</span>
            </Check>
          ))}
      </div>
      <span class="faint small">
        {l.error
          ? `Could not load the agents: ${l.error}`
          : agents.size
            ? `Select 1 to ${LOCATIONS_MAX}. The monitor is down when more than half of them are down.`
            : 'To check from other hosts, start agents with --monitors.'}
      </span>
    </div>
  );
}
