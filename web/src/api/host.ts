import { get, qs } from './http.ts';
import type { HostUnit, HostSeries, HostProcess as Process, HostLive } from './types.ts';

export type { HostUnit, HostSeries, Process, HostLive };

export const getHost = (sinceMs: number, signal?: AbortSignal): Promise<HostLive> =>
  get<HostLive>('/api/v1/belfry/host/live' + qs({ since_ms: sinceMs }), signal);
