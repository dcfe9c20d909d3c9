// Runs a script over the page's time range, and again on each refresh.
import { useEffect, useState } from 'preact/hooks';
import { ApiError } from '../api/http.ts';
import { runScript, type ScriptResult } from '../api/pxl.ts';
import type { ChartRange } from '../lib/pxl/charts.ts';
import { millisecondsOf } from '../lib/pxl/table.ts';
import { timeArguments, type Arguments, type Source } from '../lib/pxl/vis.ts';
import { rangeText } from '../lib/timespec.ts';
import { useAsk, type Loaded } from '../state/live.ts';
import { live, now, range, serverNow, spec } from '../state/time.ts';
import { environment, param } from '../state/url.ts';

export interface Run extends ScriptResult {
  source: Source;
  args: Arguments;
  /** The time that the script covered. */
  range: ChartRange;
  elapsedMs: number;
}
export interface ScriptError {
  message: string;
  line: number;
  column: number;
}
export interface RunState {
  l: Loaded<Run>;
  /** Set if the error is at a position in the script. */
  scriptError: ScriptError | null;
  again: () => void;
}

export const isPartial = (r: ScriptResult): boolean =>
  !!(r.incomplete.length || r.warnings?.length);

async function run(
  source: Source,
  args: Arguments,
  mayExport: boolean,
  environmentName: string,
  signal: AbortSignal,
): Promise<Run> {
  const time = timeArguments(source.vis, range.peek(), live.peek(), serverNow()),
    began = performance.now(),
    runIn = (name: string) => runScript(source, { ...args, ...time.args }, mayExport, signal, name);
  let result = await runIn(environmentName);
  // An older agent rejects the filter, so all of its rows would be missing.
  if (
    environmentName &&
    !mayExport &&
    result.warnings?.some((w) => w.includes("_to_environment'"))
  ) {
    result = await runIn('');
    result.warnings = [
      'Showing all environments: upgrade your agents to filter by environment',
      ...(result.warnings ?? []),
    ];
  }
  return {
    ...result,
    source,
    args,
    range: { ...time.range, sinceMs: millisecondsOf(result.since) },
    elapsedMs: performance.now() - began,
  };
}

/** Nothing runs while `source` is null. A run that refreshes by itself cannot export. */
export function useRun(source: Source | null, args: Arguments, refreshes = true): RunState {
  const [turn, setTurn] = useState(0),
    [scriptError, setScriptError] = useState<ScriptError | null>(null),
    environmentName = environment.value,
    key = JSON.stringify([source, args, rangeText(spec.value), param('tenant'), environmentName]),
    again = (): void => setTurn((n) => n + 1);
  const state = useAsk(
    source &&
      (async (signal) => {
        setScriptError(null);
        try {
          return await run(source, args, !refreshes, environmentName, signal);
        } catch (e) {
          if (e instanceof ApiError && e.position)
            setScriptError({ message: e.message, ...e.position });
          throw e;
        }
      }),
    [key, turn],
    key,
  );
  // A refresh never cancels a slow run, and does not repeat a script that cannot compile.
  useEffect(() => {
    if (source && refreshes && live.peek() && !state.peek().loading && !scriptError) again();
  }, [now.value]);
  return { l: state.value, scriptError, again };
}
