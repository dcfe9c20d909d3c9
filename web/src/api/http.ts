// One way to talk to the server: typed errors, cancel, one retry of reads, the tenant and the CSRF header.
import { signal } from '@preact/signals';
import { quoteLargeIntegers } from '../lib/large_integers.ts';
import { BASE, param } from '../state/url.ts';

export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly kind: string,
    message: string,
    readonly code: string = '',
    /** Where a script is wrong, counted from 1. */
    readonly position?: { line: number; column: number },
  ) {
    super(message);
  }
  /** The server was not reached at all. */
  get offline(): boolean {
    return this.status === 0;
  }
}

export type Link = 'connecting' | 'connected' | 'lost';
export const link = signal<Link>('connecting');
/** Set when the server wants a login before it shows anything. */
export const needLogin = signal(false);
/** The server has no login. A 401 then concerns only its own route, such as PxL, which requires a key. */
export const authOff = signal(false);
export const csrf = signal<string | null>(null);

/** The session allows no reads. Requests then fail locally, because the server would audit each as a denial. */
export const signedOut = signal(false);

const PUBLIC_PATH = /^\/api\/v1\/belfry\/(session|login|logout|invitations\/(inspect|accept))$/;
let sessionLoading: Promise<void> | undefined;
/** Delays the requests that can need a session. Rendering does not wait. */
export function holdRequestsUntil(loaded: Promise<void>): void {
  sessionLoading = loaded.finally(() => {
    sessionLoading = undefined;
  });
}

const RETRY_AFTER_MS = 400;
const TIMEOUT_MS = 120_000; // the server's own query budget ends far below this

export interface Asked {
  signal?: AbortSignal;
  method?: string;
  body?: unknown;
  form?: Record<string, string>;
  /** Sent as it is: a file. */
  raw?: Blob;
  headers?: Record<string, string>;
  timeoutMs?: number;
  /** The response is text instead of JSON. */
  plain?: boolean;
  /** Rewrites the response before it is parsed. */
  prepare?: (json: string) => string;
}
export interface Answer<T> {
  body: T;
  headers: Headers;
}

export async function ask<T>(path: string, a: Asked = {}): Promise<Answer<T>> {
  const read = !a.method || a.method === 'GET';
  for (let attempt = 0; ; attempt++) {
    try {
      return await once<T>(path, a);
    } catch (e) {
      const again =
        read && attempt === 0 && e instanceof ApiError && (e.offline || e.status === 503);
      if (!again || a.signal?.aborted) throw e;
      await new Promise((r) => setTimeout(r, RETRY_AFTER_MS));
    }
  }
}
export const get = async <T>(path: string, signal?: AbortSignal): Promise<T> =>
  (await ask<T>(path, { signal })).body;
/** For responses with attribute values: integers that a double would round arrive as strings. */
export const getExact = async <T>(path: string, signal?: AbortSignal): Promise<T> =>
  (await ask<T>(path, { signal, prepare: quoteLargeIntegers })).body;

/** The server takes whole milliseconds; lengths typed by people and clocks of the browser may be finer. */
const wholeMs = (key: string, v: unknown): unknown =>
  typeof v === 'number' && key.endsWith('_ms') ? Math.round(v) : v;

interface ErrorBody {
  status?: string;
  error?: string;
  errorType?: string;
  code?: string;
  line?: number;
  column?: number;
}

async function once<T>(path: string, a: Asked): Promise<Answer<T>> {
  const headers: Record<string, string> = { Accept: 'application/json', ...a.headers };
  const tenant = param('tenant');
  if (tenant) headers['X-Scope-OrgID'] = tenant;
  if (!PUBLIC_PATH.test(path)) {
    if (sessionLoading) await sessionLoading;
    if (signedOut.peek()) throw new ApiError(401, 'unauthorized', 'Not signed in.');
  }
  const method = a.method ?? 'GET';
  if (method !== 'GET' && csrf.value) headers['X-Belfry-Csrf'] = csrf.value;
  let body: BodyInit | undefined;
  if (a.form) body = new URLSearchParams(a.form);
  else if (a.raw) body = a.raw;
  else if (a.body !== undefined) {
    body = JSON.stringify(a.body, wholeMs);
    headers['Content-Type'] = 'application/json';
  }
  const timeout = AbortSignal.timeout(a.timeoutMs ?? TIMEOUT_MS);
  const sessionAtStart = csrf.peek();
  let r: Response;
  try {
    r = await fetch(BASE + path, {
      method,
      headers,
      body,
      credentials: 'same-origin',
      signal: a.signal ? AbortSignal.any([a.signal, timeout]) : timeout,
    });
  } catch (e) {
    if (a.signal?.aborted) throw e;
    if (timeout.aborted) throw new ApiError(0, 'timeout', 'The request timed out.');
    throw new ApiError(0, 'unreachable', 'The server is unreachable.');
  }
  if (r.status === 204) return { body: undefined as T, headers: r.headers };
  const text = await r.text();
  let json: ErrorBody | undefined;
  try {
    json = JSON.parse(a.prepare?.(text) ?? text) as typeof json;
  } catch {
    /* handled below */
  }
  if (!r.ok || json?.status === 'error') {
    // A wrong password is the form's matter; everything else wants somebody to sign in first.
    // A request that was sent before the sign-in says nothing about the new session.
    if (
      r.status === 401 &&
      !authOff.peek() &&
      !path.endsWith('/belfry/login') &&
      csrf.peek() === sessionAtStart
    )
      needLogin.value = true;
    // Loki's API tells errors as plain text.
    const told = /^text\/plain\b/.test(r.headers.get('Content-Type') ?? '') ? text.trim() : '';
    throw new ApiError(
      r.status,
      json?.errorType ?? '',
      json?.error ?? (told || `The server responded with ${r.status} ${r.statusText}.`),
      json?.code ?? '',
      json?.line ? { line: json.line, column: json.column ?? 1 } : undefined,
    );
  }
  if (a.plain) return { body: text as T, headers: r.headers };
  if (json === undefined)
    throw new ApiError(
      r.status,
      'bad_answer',
      'The response is not valid JSON. A proxy may have replaced it.',
    );
  return { body: json as T, headers: r.headers };
}

export function qs(
  params: Record<string, string | number | readonly string[] | undefined>,
): string {
  const u = new URLSearchParams();
  for (const [k, v] of Object.entries(params)) {
    if (v === undefined || v === '') continue;
    if (typeof v === 'object') for (const x of v) u.append(k, x);
    else u.append(k, String(v));
  }
  const s = u.toString();
  return s && '?' + s;
}

export const isAbort = (e: unknown): boolean =>
  e instanceof DOMException && e.name === 'AbortError';
export const messageOf = (e: unknown): string => (e instanceof Error ? e.message : String(e));
