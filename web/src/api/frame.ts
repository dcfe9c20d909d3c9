import { ask } from './http.ts';

export interface Frame {
  version: string;
  node: string;
  role: string;
  now_ms: number;
  start_ms: number;
  received_per_s: number;
  queue_age_ms: number | null;
  stored_to_ms: number | null;
  tenants: string[];
  alarms_ringing: number | null;
  /** When the newest of them went to ALARM; 0 when none has. */
  newest_alarm_ms?: number;
  demo: boolean;
}
/** Short, so that the status line reports a frozen server. */
const TIMEOUT_MS = 10_000;
export const getFrame = async (signal?: AbortSignal): Promise<Frame> =>
  (await ask<Frame>('/api/v1/belfry/frame', { signal, timeoutMs: TIMEOUT_MS })).body;
