// Monitor types, and the conversion between the form and the API. Pure.
import type { Monitor, MonitorSettings, MonitorType } from '../api/uptime.ts';

/** The name of the built-in alarm. */
export const DOWN_ALARM = 'Uptime monitor is down';
export const SERVER_LOCATION = 'server',
  LOCATIONS_MAX = 20;
const MINUTE_MS = 60_000,
  HOUR_MS = 60 * MINUTE_MS,
  DAY_MS = 24 * HOUR_MS,
  RETRIES = 1,
  RETRY_INTERVAL_MS = 10_000;

export const TYPE_NAMES: Record<MonitorType, string> = {
  http: 'HTTP',
  tcp: 'TCP',
  ping: 'Ping',
  certificate: 'Certificate',
  heartbeat: 'Heartbeat',
};
export const AUTH_NAMES = { none: 'None', basic: 'Basic', bearer: 'Bearer token' };
export const STATES = {
  down: ['alarm', 'Down'],
  unknown: ['undet', 'Unknown'],
  up: ['ok', 'Up'],
  paused: ['pending', 'Paused'],
} as const;

/** The fields of all types, so that changing the type loses no input. */
export interface Draft extends Required<Omit<MonitorSettings, 'accepted_statuses' | 'headers'>> {
  /** The interval of a heartbeat, whose default differs from that of a check. */
  period_ms: number;
  timing: 'period' | 'cron';
  statuses: string;
  auth: keyof typeof AUTH_NAMES;
  header_rows: (readonly [name: string, value: string])[];
}

export const draftOf = (m: MonitorSettings | null): Draft => ({
  name: '',
  type: 'http',
  enabled: true,
  target: '',
  timeout_ms: 10_000,
  keyword: '',
  verify_tls: true,
  follow_redirects: true,
  certificate_days: 14,
  locations: [SERVER_LOCATION],
  grace_ms: 0,
  retries: RETRIES,
  retry_interval_ms: RETRY_INTERVAL_MS,
  username: '',
  password: '',
  bearer_token: '',
  schedule: '',
  time_zone: '',
  ...m,
  timing: m?.schedule ? 'cron' : 'period',
  statuses: m?.accepted_statuses?.join(', ') ?? '',
  auth: m?.bearer_token ? 'bearer' : m?.username || m?.password ? 'basic' : 'none',
  header_rows: Object.entries(m?.headers ?? {}),
  interval_ms: m && m.type !== 'heartbeat' ? m.interval_ms : MINUTE_MS,
  period_ms: m?.type === 'heartbeat' ? m.interval_ms : DAY_MS,
});

/** The name of a check that was given none. It omits credentials and the query, because names become labels. */
export const defaultName = (d: Draft): string =>
  d.type === 'heartbeat' ? '' : d.target.trim().replace(/^(\w+:\/\/)?([^/]*@)?|\/?([?#].*)?$/g, '');

function httpSettings(d: Draft): Partial<MonitorSettings> {
  const statuses = d.statuses
      .replace(/\s*[-–]\s*/g, '-')
      .split(/[\s,;]+/)
      .filter(Boolean),
    headers = d.header_rows.filter(([name, value]) => name || value);
  return {
    keyword: d.keyword,
    verify_tls: d.verify_tls,
    follow_redirects: d.follow_redirects,
    ...(statuses.length ? { accepted_statuses: statuses } : {}),
    ...(headers.length ? { headers: Object.fromEntries(headers) } : {}),
    ...(d.auth === 'basic' ? { username: d.username, password: d.password } : {}),
    ...(d.auth === 'bearer' ? { bearer_token: d.bearer_token } : {}),
  };
}

/** Only the fields of the draft's type. */
export function settingsOf(d: Draft): MonitorSettings {
  const common = { name: d.name.trim() || defaultName(d), type: d.type, enabled: d.enabled };
  if (d.type === 'heartbeat')
    return {
      ...common,
      interval_ms: d.period_ms,
      ...(d.grace_ms ? { grace_ms: d.grace_ms } : {}),
      ...(d.timing === 'cron'
        ? { schedule: d.schedule.trim(), time_zone: d.time_zone.trim() }
        : {}),
    };
  return {
    ...common,
    target: d.target.trim(),
    interval_ms: d.interval_ms,
    timeout_ms: d.timeout_ms,
    locations: d.locations,
    ...(d.retries === RETRIES ? {} : { retries: d.retries }),
    ...(d.retry_interval_ms === RETRY_INTERVAL_MS
      ? {}
      : { retry_interval_ms: d.retry_interval_ms }),
    ...(d.type === 'http' ? httpSettings(d) : {}),
    ...(d.type === 'certificate'
      ? { certificate_days: d.certificate_days, verify_tls: d.verify_tls }
      : {}),
  };
}

/** Why it cannot be saved yet; '' when it can. */
export function missingSetting(d: Draft): string {
  const { name, target, locations, schedule } = settingsOf(d);
  if (target === '') return 'A target is required.';
  if (locations?.length === 0) return 'A location is required.';
  if (schedule === '') return 'A cron expression is required.';
  return name ? '' : 'A name is required.';
}

export function downCondition(d: Draft): string {
  if (d.type === 'heartbeat') return 'The job reports a failure, or its heartbeat is late.';
  const times = d.retries ? ` ${d.retries + 1} times in a row` : '',
    where = d.locations.length > 1 ? ' at more than half of its locations' : '';
  return `The ${TYPE_NAMES[d.type]} check of ${defaultName(d) || 'the target'} fails${times}${where}.`;
}

/** Down first. The server sorts by name. */
export function byState(monitors: readonly Monitor[]): Monitor[] {
  const rank = (m: Monitor): number => Object.keys(STATES).indexOf(m.status.state);
  return [...monitors].sort((a, b) => rank(a) - rank(b));
}

/** A crontab line that follows `cron` or runs at least once per period and reports the job's exit code. */
export function cronExample(url: string, periodMs: number, cron?: string): string {
  const minutes = Math.max(1, Math.floor(periodMs / MINUTE_MS)),
    schedule =
      periodMs >= 7 * DAY_MS
        ? '0 3 * * 0'
        : periodMs >= DAY_MS
          ? '0 3 * * *'
          : periodMs >= HOUR_MS
            ? `0 */${Math.floor(periodMs / HOUR_MS)} * * *`
            : `*/${minutes} * * * *`;
  // cron reads an unescaped % as a line break.
  return `${cron ?? schedule.replace('*/1 ', '* ')} /path/to/job; curl -fsS --retry 5 "${url.replaceAll('%', '\\%')}/$?"`;
}
