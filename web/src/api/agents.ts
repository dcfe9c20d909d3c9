// The agent registry, and the text that installs a new agent.
import { ask, get, qs } from './http.ts';

export interface Agent {
  id: string;
  name: string;
  site: string;
  version: string;
  /** It captures traffic and runs its share of PxL scripts. */
  scripts: boolean;
  /** It runs the uptime monitors that are assigned to it. */
  monitors: boolean;
  state: 'healthy' | 'silent' | 'unknown';
  outdated: boolean;
  address: string;
  registered_ms: number;
  /** 0 until this server has received a heartbeat. */
  started_ms: number;
  heartbeat_age_ms: number;
  backlog_records: number;
  backlog_age_ms: number;
  /** Why forwarding fails. */
  problem: string;
  probes: { name: string; active: boolean; reason: string }[];
}
export interface Registry {
  server_version: string;
  agents: Agent[];
}
export interface InstallOptions {
  format: 'command' | 'systemd' | 'kubernetes';
  url: string;
  site: string;
  image: string;
  capture: boolean;
  monitors: boolean;
}

const AGENTS = '/api/v1/belfry/agents';

export const getAgents = (signal?: AbortSignal): Promise<Registry> => get(AGENTS, signal);
export async function retireAgent(id: string): Promise<void> {
  await ask(`${AGENTS}/${encodeURIComponent(id)}`, { method: 'DELETE' });
}

/** The text contains a placeholder instead of a key, so the key never appears in a URL. */
export async function getInstallText(o: InstallOptions, signal?: AbortSignal): Promise<string> {
  const query = qs({
    format: o.format,
    url: o.url.trim(),
    site: o.site.trim(),
    image: o.format === 'kubernetes' ? o.image.trim() : '',
    capture: o.capture ? 'true' : '',
    monitors: o.monitors ? 'true' : '',
  });
  return (await ask<string>(`${AGENTS}/install${query}`, { signal, plain: true })).body;
}
