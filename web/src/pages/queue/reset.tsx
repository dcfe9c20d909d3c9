// The dialog that resets a consumer group's offsets in one topic.
import { useState } from 'preact/hooks';
import { Ask, Fld } from '../../parts/ask.tsx';
import { Choose } from '../../parts/choose.tsx';
import { now } from '../../state/time.ts';
import { toast } from '../../state/toast.ts';
import { resetOffsets } from './operations.ts';

const TARGETS = [
  ['oldest', 'Start offset (replay all records)'],
  ['newest', 'End offset (skip all records)'],
  ['3600000', 'One hour ago'],
  ['86400000', 'One day ago'],
] as const;

export function ResetOffsets({
  topic,
  groups,
  onClose,
}: {
  topic: string;
  groups: string[];
  onClose: () => void;
}) {
  const [group, setGroup] = useState(groups[0] ?? ''),
    [to, setTo] = useState('oldest');
  const run = async (): Promise<void> => {
    await resetOffsets(group, topic, Number(to) ? { time_ms: now.value - Number(to) } : { to });
    toast({ kind: 'ok', text: `Offsets of ${group} reset` });
  };
  return (
    <Ask title={`Reset offsets in ${topic}`} verb="Reset" danger onClose={onClose} run={run}>
      <Fld label="Consumer group" hint="Stop the group's consumers first.">
        <Choose
          label="Consumer group"
          value={group}
          options={groups.map((g) => [g, g] as const)}
          onPick={setGroup}
        />
      </Fld>
      <Fld label="Reset to">
        <Choose label="Reset to" value={to} options={TARGETS} onPick={setTo} />
      </Fld>
    </Ask>
  );
}
