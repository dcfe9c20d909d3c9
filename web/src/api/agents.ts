// The agent registry, and the text that installs a new agent.
import { ask, get, qs } from './http.ts';
import type { Agent, AgentRegistry as Registry } from './types.ts';

export type { Agent, Registry };

export interface InstallOptions {
  format: 'command' | 'systemd' | 'kubernetes';
  url: string;
  site: string;
  image: string;
  capture: boolean;
  monitors: boolean;
  ports: string[];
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
    ports: o.ports.join(','),
  });
  return (await ask<string>(`${AGENTS}/install${query}`, { signal, plain: true })).body;
}
