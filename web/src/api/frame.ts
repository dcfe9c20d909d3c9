import { ask } from './http.ts';
import type { Frame } from './types.ts';

export type { Frame };

/** Short, so that the status line reports a frozen server. */
const TIMEOUT_MS = 10_000;
export const getFrame = async (signal?: AbortSignal): Promise<Frame> =>
  (await ask<Frame>('/api/v1/belfry/frame', { signal, timeoutMs: TIMEOUT_MS })).body;
