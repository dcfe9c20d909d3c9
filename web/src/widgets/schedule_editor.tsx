// The fields of a scheduled script, for the alarm form and the schedule form.
import { useState } from 'preact/hooks';
import { ApiError, messageOf } from '../api/http.ts';
import { getSchema, getScript } from '../api/pxl.ts';
import {
  getSchedule,
  listDestinations,
  listPresets,
  saveSchedule,
  type Schedule,
  type ScheduleSettings,
} from '../api/schedules.ts';
import { inert } from '../lib/logs/line.ts';
import { advice, NEW_SCHEDULE, scheduledScript } from './schedule_settings.ts';
import { parseVis } from '../lib/pxl/vis.ts';
import { Fld } from '../parts/ask.tsx';
import { Duration } from '../parts/field.tsx';
import { useAsk } from '../state/live.ts';
import { param } from '../state/url.ts';
import { Code } from './code.tsx';
import { argumentsInUrl } from './links.tsx';
import type { ScriptError } from './run.ts';

/** Without `id`, the URL's `from` names a stored script. `script` and `vis` are unsaved edits, as on the Live page. */
export async function loadSchedule(
  id: string | undefined,
  signal: AbortSignal,
): Promise<ScheduleSettings> {
  if (id) return getSchedule(id, signal);
  const name = param('from'),
    stored = name ? await getScript(name, signal) : null,
    vis = param('vis') ? parseVis(param('vis')) : (stored?.vis ?? null),
    source = {
      script: param('script') || (stored?.script ?? ''),
      vis: vis instanceof Error ? null : vis,
    };
  return { ...NEW_SCHEDULE, name, script: scheduledScript(source, argumentsInUrl()) };
}

export function useScheduleEditor(initial: ScheduleSettings, id: string | undefined) {
  const [changes, setChanges] = useState<Partial<ScheduleSettings>>({}),
    [scriptError, setScriptError] = useState<ScriptError | null>(null),
    d = { ...initial, ...changes };
  /** Marks a compile error in the editor, and adds its position to the message. */
  const rethrow = (e: unknown): never => {
    if (!(e instanceof ApiError) || !e.position) throw e;
    const message = inert(messageOf(e));
    setScriptError({ message, ...e.position });
    throw new Error(`Line ${e.position.line}, column ${e.position.column}: ${message}`);
  };
  return {
    d,
    scriptError,
    isEdited: JSON.stringify(d) !== JSON.stringify(initial),
    missing: !d.name.trim()
      ? 'A name is required.'
      : d.script.trim()
        ? ''
        : 'A script is required.',
    set(change: Partial<ScheduleSettings>): void {
      setChanges((old) => ({ ...old, ...change }));
      if (change.script !== undefined) setScriptError(null);
    },
    rethrow,
    save: (): Promise<Schedule> => saveSchedule({ ...d, name: d.name.trim() }, id).catch(rethrow),
  };
}

export function ScheduleFields({
  editor: { d, set, scriptError },
  onSubmit,
}: {
  editor: ReturnType<typeof useScheduleEditor>;
  onSubmit: () => void;
}) {
  const presets = useAsk(listPresets, []).value.data?.filter((p) => p.alarm === d.alarm) ?? [],
    destinations = useAsk(listDestinations, []).value.data?.map((x) => x.name) ?? [],
    schema = useAsk(getSchema, []).value.data,
    preset = presets.find((p) => p.script === d.script);
  const applyPreset = (name: string): void => {
    const chosen = presets.find((p) => p.name === name),
      isNamed = d.name && !presets.some((p) => p.name === d.name);
    if (chosen) set({ script: chosen.script, name: isNamed ? d.name : name });
  };
  return (
    <>
      <div class="opts">
        <Fld label="Name">
          <input
            class="inp"
            value={d.name}
            placeholder="required"
            onInput={(e) => set({ name: e.currentTarget.value })}
          />
        </Fld>
        <Fld label="Preset" hint={preset?.description ?? 'Selecting a preset replaces the script.'}>
          <select
            class="inp"
            value={preset?.name ?? ''}
            onChange={(e) => applyPreset(e.currentTarget.value)}
          >
            <option value="" disabled>
              Custom script
            </option>
            {presets.map((p) => (
              <option key={p.name}>{p.name}</option>
            ))}
          </select>
        </Fld>
      </div>
      <Code
        label="PxL script"
        text={d.script}
        hidden={false}
        schema={schema}
        error={scriptError}
        onInput={(script) => set({ script })}
        onRun={onSubmit}
      />
      {advice(d).map((text) => (
        <p key={text} class="small c-warn">
          {text}
        </p>
      ))}
      <div class="opts">
        <Duration
          label="Interval"
          hint="The length of a window, from 1s to 12h."
          ms={d.interval_ms}
          none=""
          onChange={(interval_ms) => set({ interval_ms })}
        />
        <Duration
          label="Delay"
          hint="The wait for late rows after a window ends."
          ms={d.delay_ms}
          none="0s"
          onChange={(delay_ms) => set({ delay_ms })}
        />
        <Fld label="Destination" hint="Where px.export sends data.">
          <select
            class="inp"
            value={d.destination}
            onChange={(e) => set({ destination: e.currentTarget.value })}
          >
            {[...new Set(['', ...destinations, d.destination])].map((name) => (
              <option key={name} value={name}>
                {inert(name) || 'Belfry’s own stores'}
              </option>
            ))}
          </select>
        </Fld>
      </div>
    </>
  );
}
