// The dialog that edits a monitor. The alarm form creates them.
import { useState } from 'preact/hooks';
import { saveMonitor, type Monitor } from '../../api/uptime.ts';
import { draftOf, missingSetting, settingsOf } from '../../widgets/uptime_settings.ts';
import { Ask } from '../../parts/ask.tsx';
import { FormFields, useForm } from '../../parts/field.tsx';
import { UptimeFields } from '../../widgets/uptime_fields.tsx';

export function MonitorForm({
  before,
  onClose,
  onSaved,
}: {
  before: Monitor;
  onClose: () => void;
  onSaved: () => void;
}) {
  const [d, setDraft] = useState(() => draftOf(before)),
    form = useForm();
  return (
    <FormFields value={form.fields}>
      <Ask
        title="Edit monitor"
        verb="Save"
        ready={!missingSetting(d) && !form.wrong}
        onClose={onClose}
        run={() => saveMonitor(settingsOf(d), before.id).then(onSaved)}
      >
        <UptimeFields d={d} onChange={setDraft} savedName={before.name} />
      </Ask>
    </FormFields>
  );
}
