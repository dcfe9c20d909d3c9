// Finds the service that a chart is about.
import { serviceOfJob } from './alarm_subject.ts';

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
