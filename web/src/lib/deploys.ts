// Deployments, derived from the first spans of each service.version. Pure.
import { serviceOfJob } from './alarm_subject.ts';

export interface Deploy {
  atMs: number;
  version: string;
}

/** `versions` are span counts over time. The versions that were there from the first span on were not deployed in this range. */
export function deploysOf(
  versions: readonly {
    metric: Record<string, string>;
    values?: readonly (readonly [number, string])[];
  }[],
  stepMs: number,
): Deploy[] {
  const firsts = versions
    .flatMap(({ metric, values }) => {
      const first = values?.find(([, count]) => Number(count) > 0);
      // A count is reported at the end of its step.
      return first
        ? [{ atMs: first[0] * 1000 - stepMs, version: Object.values(metric)[0] ?? '' }]
        : [];
    })
    .sort((a, b) => a.atMs - b.atMs);
  return firsts.filter((d) => d.atMs > firsts[0]!.atMs);
}

const SERVICE_MATCHER =
  /[{,|&(]\s*(service|service_name|resource\.service\.name|job)\s*(=~?)\s*"((?:[^"\\]|\\.)*)"/g;

/** The one service that these PromQL, LogQL or TraceQL queries select; '' if they name none or several. */
export function serviceOfQueries(queries: readonly string[]): string {
  const matchers = [...queries.join('\n').matchAll(SERVICE_MATCHER)],
    named = matchers.filter(([, name]) => name !== 'job'),
    services = new Set(
      (named.length ? named : matchers).map(([, name, op, written]) => {
        // The search bar's filter on `job` and a dashboard variable put a single name in a regular expression.
        const value =
          op === '=' ? written! : (/^(?:\(\.\*\/\)\?)?\(?([\w-]+)\)?$/.exec(written!)?.[1] ?? '');
        return name === 'job' ? serviceOfJob(value) : value;
      }),
    );
  return services.size === 1 ? [...services][0]! : '';
}
