// A scrape job while it is written: what people type for a target, and what the server wants. Pure.
import type { JobDraft } from '../../api/targets.ts';

export const emptyJob = (): JobDraft => ({
  name: '',
  targets: [],
  scheme: 'http',
  path: '/metrics',
  interval_ms: 15_000,
  labels: {},
  username: '',
  password: '',
  token: '',
  any_certificate: false,
});

export interface TypedTargets {
  targets: string[];
  scheme: 'http' | 'https';
  path: string;
  /** '' when all can be read. */
  wrong: string;
}

/**
 * `tower-1:9100` or a URL, several with blanks, commas or lines between. One job has one scheme and
 * one path, so those that are written must agree.
 */
export function readTargets(text: string, before: { scheme: string; path: string }): TypedTargets {
  const out: TypedTargets = {
    targets: [],
    scheme: before.scheme === 'https' ? 'https' : 'http',
    path: before.path,
    wrong: '',
  };
  let scheme = '',
    path = '';
  for (const word of text.split(/[\s,;]+/).filter(Boolean)) {
    const m = /^(?:(https?):\/\/)?(\[[0-9a-f:.]+\]|[^/:\s[\]]+)(?::(\d{1,5}))?(\/\S*)?$/i.exec(
      word,
    );
    if (!m || Number(m[3] ?? 1) < 1 || Number(m[3] ?? 1) > 65_535) {
      out.wrong ||= `“${word}” is not a valid address. Use host:port or a URL.`;
      continue;
    }
    const s = m[1]?.toLowerCase() ?? '',
      p = m[4] && m[4] !== '/' ? m[4] : '';
    if ((s && scheme && s !== scheme) || (p && path && p !== path))
      out.wrong ||= 'Targets with a different scheme or path need a separate job.';
    scheme ||= s;
    path ||= p;
    const port = m[3] ?? (s === 'https' ? '443' : s === 'http' ? '80' : '');
    if (!port) {
      out.wrong ||= `“${word}” has no port. Use ${word}:9100, for example.`;
      continue;
    }
    const address = `${m[2]}:${port}`;
    if (!out.targets.includes(address)) out.targets.push(address);
  }
  if (scheme) out.scheme = scheme as 'http' | 'https';
  if (path) out.path = path;
  if (!out.targets.length) out.wrong ||= 'At least one target is required.';
  return out;
}

/** A name to begin with, from the first target; the server wants one that is not taken. */
export const nameFor = (target: string, taken: readonly string[]): string => {
  const stem =
    target
      .replace(/:\d+$/, '')
      .replace(/[^a-zA-Z0-9._-]+/g, '-')
      .replace(/^-+|-+$/g, '') || 'targets';
  for (let n = 1; ; n++) {
    const name = n === 1 ? stem : `${stem}-${n}`;
    if (!taken.includes(name)) return name;
  }
};
