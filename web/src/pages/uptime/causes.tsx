// The analysis of a monitor's firing alarms, whose notifications link to the monitor.
import { listAlarms } from '../../api/alarms.ts';
import { ANALYSIS_REFRESH_MS, FiringCauses } from '../../parts/alarm_causes.tsx';
import { usePoll } from '../../state/live.ts';

export default function MonitorCauses({ monitor }: { monitor: string }) {
  const found = usePoll(
      (signal) => listAlarms({ state: 'ALARM', q: monitor }, signal),
      ANALYSIS_REFRESH_MS,
      true,
    ).value,
    alarms = found.data?.alarms.filter((a) => a.labels.monitor === monitor);
  return alarms?.length ? <FiringCauses alarms={alarms} /> : null;
}
