// PxL scripts and the state of capture.
import { quoteLargeIntegers } from '../lib/large_integers.ts';
import type { Schema } from '../lib/pxl/language.ts';
import type { Arguments, Source } from '../lib/pxl/vis.ts';
import { ask, get, qs } from './http.ts';
import type {
  Recording,
  Responses,
  ScriptEntry,
  Script,
  ScriptResult,
  CaptureStatus,
} from './types.ts';

export type { ScriptEntry, Script, ScriptResult, CaptureStatus };

const PXL = '/api/v1/pxl';
const scriptPath = (name: string): string => `${PXL}/script${qs({ name })}`;

export const listScripts = async (signal?: AbortSignal): Promise<ScriptEntry[]> =>
  (await get<Responses['GET /api/v1/pxl/scripts']>(`${PXL}/scripts`, signal)).scripts;
export const getScript = (name: string, signal?: AbortSignal): Promise<Script> =>
  get(scriptPath(name), signal);
export async function saveScript({ name, vis, ...rest }: Omit<Script, 'saved'>): Promise<void> {
  await ask(scriptPath(name), { method: 'PUT', body: { ...rest, vis: vis ?? undefined } });
}
export async function deleteScript(name: string): Promise<void> {
  await ask(scriptPath(name), { method: 'DELETE' });
}
export const getSchema = (signal?: AbortSignal): Promise<Schema> => get(`${PXL}/schema`, signal);

export async function runScript(
  { script, vis }: Source,
  args: Arguments,
  mayExport: boolean,
  signal?: AbortSignal,
  environment = '',
): Promise<ScriptResult> {
  const body = {
    script,
    vis: vis ?? undefined,
    args,
    export: mayExport,
    environment: environment || undefined,
  };
  return (
    await ask<ScriptResult>(PXL, { method: 'POST', body, signal, prepare: quoteLargeIntegers })
  ).body;
}

/** Without the socket probe there are no requests. The others are optional. */
export const capturesRequests = (s: CaptureStatus): boolean =>
  s.enabled && s.probes.some((p) => p.name === 'sockets' && p.active);

export const getCaptureStatus = (signal?: AbortSignal): Promise<CaptureStatus> =>
  get('/api/v1/capture/status', signal);
export const changeRecording = async (
  service: string,
  scope: { service_namespace?: string; environment?: string },
  method: 'GET' | 'PUT' | 'DELETE',
  signal?: AbortSignal,
): Promise<Recording> =>
  (
    await ask<Recording>(
      `/api/v1/capture/recordings/${encodeURIComponent(service)}${Object.keys(scope).length ? '?' : ''}${new URLSearchParams(scope)}`,
      {
        method,
        signal,
      },
    )
  ).body;
/** The path of a CPU profile in pprof format. */
export const profilePath = (start: string, end: string, filter: Arguments): string =>
  `/api/v1/capture/profile${qs({ start, end, ...filter })}`;
