// What an alarm is, as the API tells it.
import type {
  AlarmState,
  Severity,
  Names,
  Alarm,
  AlarmCounts as Counts,
  AlarmSegment as Seg,
  AlarmCondition as Part,
} from '../api/types.ts';

export type { AlarmState, Severity, Names, Alarm, Counts, Seg, Part };
