// Restricts queries and lists to an environment; '' stands for all. Metrics, logs and entities that have no
// environment, such as a shared host, belong to every one. Pure.
import { aliasesOf } from './entity.ts';
import { addMatchers, escapeRegex, quote } from './parse/promql.ts';

export const inEnvironment = (own: string | undefined, environment: string): boolean =>
  !environment || !own || own === environment;

const orMissing = (environment: string): string => `${escapeRegex(environment)}|`;

/** `labels` are the environment labels that exist in the stored metrics. */
export const promqlIn = (query: string, environment: string, labels: readonly string[]): string =>
  environment
    ? addMatchers(
        query,
        labels.map((name) => ({ name, op: '=~', value: orMissing(environment) })),
      )
    : query;

/** Adds label filters after each stream selector. Unlike matchers, they also see structured metadata. */
export function logqlIn(query: string, environment: string): string {
  if (!environment) return query;
  const stages = aliasesOf('environment')
    .map((name) => ` | ${name}=~${quote(orMissing(environment))}`)
    .join('');
  return query.replace(/"(?:[^"\\]|\\.)*"|`[^`]*`|#.*|\}/g, (token, at: number) =>
    token === '}' && !query.startsWith(stages, at + 1) ? token + stages : token,
  );
}
