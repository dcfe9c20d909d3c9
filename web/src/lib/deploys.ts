// Deployments, derived from the first spans of each service.version. Pure.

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
