// The form of a schedule. A new one starts from a preset, or from the Live script that the URL names.
import { useEffect, useState } from 'preact/hooks';
import { messageOf } from '../../api/http.ts';
import type { ScheduleSettings } from '../../api/schedules.ts';
import { can } from '../../api/session.ts';
import { inert } from '../../lib/logs/line.ts';
import { isRestricted } from '../../widgets/schedule_settings.ts';
import { Check } from '../../parts/check.tsx';
import { Empty, Panel } from '../../parts/empty.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { useLeaveGuard } from '../../parts/leave.tsx';
import { Glyph } from '../../parts/state.tsx';
import { useAsk } from '../../state/live.ts';
import { toast } from '../../state/toast.ts';
import { go, href, place } from '../../state/url.ts';
import { loadSchedule, ScheduleFields, useScheduleEditor } from '../../widgets/schedule_editor.tsx';

export function FormPage({ id }: { id: string }) {
  const isNew = id === 'new',
    l = useAsk((s) => loadSchedule(isNew ? undefined : id, s), []).value;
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
  const editor = useScheduleEditor(initial, id),
    [busy, setBusy] = useState(false),
    [error, setError] = useState(''),
    form = useForm(),
    leave = useLeaveGuard(editor.isEdited, 'this schedule'),
    ready = !busy && !form.wrong && !editor.missing;
  useEffect(() => setError(''), [editor.d.script]);
  const save = async (): Promise<void> => {
    if (!ready) return;
    setBusy(true);
    try {
      const saved = await editor.save();
      toast({ kind: 'ok', text: `Saved ${inert(saved.name)}` });
      leave.free();
      go('/schedules', { sel: saved.id });
    } catch (e) {
      setError(messageOf(e));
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
        <ScheduleFields editor={editor} onSubmit={save} />
        {error && (
          <p class="stale-note bad break" role="alert">
            <Glyph s="alarm" />
            {error}
          </p>
        )}
        {initial.alarm ? (
          <Check checked={!editor.d.alarm} onChange={(remove) => editor.set({ alarm: !remove })}>
            Remove the alarm, and keep running the script
          </Check>
        ) : (
          <p class="small dim">
            To be notified when the script displays rows,{' '}
            <a
              class="link"
              href={href('/alarms/new', { ...place.value.params, source: 'script', schedule: id })}
            >
              create an alarm
            </a>
            .
          </p>
        )}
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
