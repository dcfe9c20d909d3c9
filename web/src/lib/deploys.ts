// Deployments, derived from the first spans of each service.version. Pure.

export interface Deploy {
  atMs: number;
  version: string;
}

/** Span counts over time, one series per version. A count is reported at the end of its step. */
export interface VersionCounts {
  stepMs: number;
  series: readonly {
    metric: Record<string, string>;
    values?: readonly (readonly [number, string])[];
  }[];
}

/** The versions that have spans in one step, and the number of those spans. */
interface Step {
  atMs: number;
  versions: string[];
  spans: number;
}

/** A period in which one version served all requests. `first` and `last` are indexes of steps. */
interface SoleRun {
  version: string;
  first: number;
  last: number;
  spans: number;
}

/** A shorter run of one version is likely to occur by chance while two versions share the traffic. */
const RUN_SPANS_MIN = 20;
/** A version that returns more often than this alternates with another one, as a cron job does. */
const ROLLBACKS_MAX = 2;

/** Steps without spans are left out, so a gap in the traffic changes nothing. */
function stepsOf({ series, stepMs }: VersionCounts): Step[] {
  const steps = new Map<number, Step>();
  for (const { metric, values = [] } of series) {
    for (const [seconds, count] of values) {
      if (!(Number(count) > 0)) continue;
      const atMs = seconds * 1000 - stepMs,
        step = steps.get(atMs) ?? { atMs, versions: [], spans: 0 };
      step.versions.push(Object.values(metric)[0] ?? '');
      step.spans += Number(count);
      steps.set(atMs, step);
    }
  }
  return [...steps.values()].sort((a, b) => a.atMs - b.atMs);
}

function soleRuns(steps: readonly Step[]): SoleRun[] {
  const runs: SoleRun[] = [];
  steps.forEach(({ versions, spans }, i) => {
    if (versions.length > 1) return;
    const run = runs.at(-1);
    if (run && run.version === versions[0] && run.last === i - 1) {
      run.last = i;
      run.spans += spans;
    } else runs.push({ version: versions[0]!, first: i, last: i, spans });
  });
  return runs.filter((run) => run.spans >= RUN_SPANS_MIN && run.last > run.first);
}

/** The first span of each version, except for the versions that were there from the start. */
function rollouts(steps: readonly Step[]): Deploy[] {
  const seen = new Set(steps[0]?.versions);
  return steps.flatMap(({ atMs, versions }) => {
    const added = versions.filter((version) => !seen.has(version));
    for (const version of added) seen.add(version);
    return added.map((version) => ({ atMs, version }));
  });
}

/** An earlier version that takes over all traffic from the version that had replaced it. */
function rollbacks(steps: readonly Step[]): Deploy[] {
  const runs = soleRuns(steps),
    found = runs.flatMap(({ version }, i) => {
      const previous = runs[i - 1],
        has = (step: Step) => step.versions.includes(version);
      if (!previous || previous.version === version || steps.findIndex(has) > previous.last)
        return [];
      return [{ atMs: steps.slice(previous.last).find(has)!.atMs, version }];
    });
  return found.filter((d) => found.filter((e) => e.version === d.version).length <= ROLLBACKS_MAX);
}

/** Whether a version first appears after `fromMs`. Only earlier spans can tell whether it is new. */
export function needsHistory(counts: VersionCounts, fromMs: number): boolean {
  const steps = stepsOf(counts);
  return [...steps.slice(0, 1), ...rollouts(steps)].some((s) => s.atMs + counts.stepMs > fromMs);
}

/** Rollouts and rollbacks after `fromMs`. `history` has the counts before those of `counts`. */
export function deploysOf(
  counts: VersionCounts,
  fromMs: number,
  history?: VersionCounts,
): Deploy[] {
  const recent = stepsOf(counts),
    startMs = recent[0]?.atMs ?? Infinity,
    steps = [...(history ? stepsOf(history) : []).filter((s) => s.atMs < startMs), ...recent];
  return [...rollouts(steps), ...rollbacks(steps)]
    .filter((d) => d.atMs >= startMs && d.atMs + counts.stepMs > fromMs)
    .sort((a, b) => a.atMs - b.atMs);
}
