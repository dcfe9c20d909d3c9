// The form of a schedule. A new one starts from a preset, or from the Live script that the URL names.
import { useState } from 'preact/hooks';
import { ApiError, messageOf } from '../../api/http.ts';
import { getSchema, getScript } from '../../api/pxl.ts';
import {
  getSchedule,
  listDestinations,
  listPresets,
  saveSchedule,
  type ScheduleSettings,
} from '../../api/schedules.ts';
import { can } from '../../api/session.ts';
import { inert } from '../../lib/logs/line.ts';
import { parseVis } from '../../lib/pxl/vis.ts';
import { Fld } from '../../parts/ask.tsx';
import { Check } from '../../parts/check.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { Duration, FormFields, useForm } from '../../parts/field.tsx';
import { useLeaveGuard } from '../../parts/leave.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { go, href, param } from '../../state/url.ts';
import { Code } from '../../widgets/code.tsx';
import { argumentsInUrl } from '../../widgets/links.tsx';
import type { ScriptError } from '../../widgets/run.ts';
import { advice, isRestricted, scheduledScript } from './windows.ts';

const NEW: ScheduleSettings = {
  name: '',
  script: '',
  enabled: true,
  interval_ms: 60_000,
  delay_ms: 5000,
  destination: '',
  alarm: false,
};

/** `from` names a stored script. `script` and `vis` are unsaved edits, as on the Live page. */
async function fromUrl(signal: AbortSignal): Promise<ScheduleSettings> {
  const name = param('from'),
    stored = name ? await getScript(name, signal) : null,
    vis = param('vis') ? parseVis(param('vis')) : (stored?.vis ?? null),
    source = {
      script: param('script') || (stored?.script ?? ''),
      vis: vis instanceof Error ? null : vis,
    };
  return { ...NEW, name, script: scheduledScript(source, argumentsInUrl()) };
}

export function FormPage({ id }: { id: string }) {
  const isNew = id === 'new',
    l = useAsk<ScheduleSettings>((s) => (isNew ? fromUrl(s) : getSchedule(id, s)), []).value;
  return (
    <div class="page">
      <div class="head">
        <h1>{isNew ? 'New schedule' : 'Edit schedule'}</h1>
        <span class="sub">The script runs on all agents with your current permissions.</span>
      </div>
      <section class="panel">
        <Panel l={l} what={isNew ? 'this script' : 'this schedule'}>
          {(initial) =>
            !can('pxl.write') ? (
              <Empty icon="key" title="Only editors and admins can change schedules" />
            ) : isRestricted(initial) ? (
              <Empty icon="key" title="Editing this script requires the pxl-export permission" />
            ) : (
              <Form initial={initial} id={isNew ? undefined : id} />
            )
          }
        </Panel>
      </section>
    </div>
  );
}

function Form({ initial, id }: { initial: ScheduleSettings; id: string | undefined }) {
  const [d, setDraft] = useState(initial),
    [busy, setBusy] = useState(false),
    [error, setError] = useState(''),
    [scriptError, setScriptError] = useState<ScriptError | null>(null),
    presets = useAsk(listPresets, []).value.data ?? [],
    destinations = useAsk(listDestinations, []).value.data?.map((x) => x.name) ?? [],
    schema = useAsk(getSchema, []).value.data,
    form = useForm(),
    leave = useLeaveGuard(JSON.stringify(d) !== JSON.stringify(initial), 'this schedule'),
    preset = presets.find((p) => p.script === d.script),
    ready = !busy && !form.wrong && !!d.name.trim() && !!d.script.trim();
  const set = (change: Partial<ScheduleSettings>): void => {
    setDraft((old) => ({ ...old, ...change }));
    if (change.script === undefined) return;
    setError('');
    setScriptError(null);
  };
  const applyPreset = (name: string): void => {
    const chosen = presets.find((p) => p.name === name),
      isNamed = d.name && !presets.some((p) => p.name === d.name);
    if (chosen) set({ script: chosen.script, alarm: chosen.alarm, name: isNamed ? d.name : name });
  };
  const save = async (): Promise<void> => {
    if (!ready) return;
    setBusy(true);
    try {
      const saved = await saveSchedule({ ...d, name: d.name.trim() }, id);
      toast({ kind: 'ok', text: `Saved ${inert(saved.name)}` });
      leave.free();
      go('/schedules', { sel: saved.id });
    } catch (e) {
      const at = e instanceof ApiError ? e.position : undefined,
        message = inert(messageOf(e));
      setScriptError(at ? { message, ...at } : null);
      setError(at ? `Line ${at.line}, column ${at.column}: ${message}` : message);
      setBusy(false);
    }
  };
  return (
    <FormFields value={form.fields}>
      <form
        class="pbox schedule-form"
        aria-label="Schedule"
        onSubmit={(e) => {
          e.preventDefault();
          void save();
        }}
      >
        <div class="opts">
          <Fld label="Name">
            <input
              class="inp"
              value={d.name}
              placeholder="required"
              onInput={(e) => set({ name: e.currentTarget.value })}
            />
          </Fld>
          <Fld
            label="Preset"
            hint={preset?.description ?? 'Selecting a preset replaces the script.'}
          >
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
          onRun={save}
        />
        {error && (
          <p class="stale-note bad break" role="alert">
            <Glyph s="alarm" />
            {error}
          </p>
        )}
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
        <Check checked={d.alarm} onChange={(alarm) => set({ alarm })}>
          Raise an alarm when the script displays rows
        </Check>
        <div class="prow">
          <button type="submit" class="ctl primary" disabled={!ready}>
            {id ? 'Save' : 'Create'}
          </button>
          <a class="ctl ghost" href={href('/schedules', { sel: id })}>
            Cancel
          </a>
        </div>
      </form>
      {leave.dialog}
    </FormFields>
  );
}
