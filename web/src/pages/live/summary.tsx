// The cost of a run, and the gaps in this server's capture.
import type { CaptureStatus } from '../../api/pxl.ts';
import { millisecondsOf } from '../../lib/pxl/table.ts';
import { hasVariable } from '../../lib/pxl/vis.ts';
import { clock } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { live } from '../../state/time.ts';
import type { Run } from '../../widgets/run.ts';

export function Summary({ run, capture }: { run: Run; capture: CaptureStatus | null }) {
  const sinceMs = millisecondsOf(run.since),
    { vis } = run.source,
    scanned = run.stats.rows_scanned;
  const notes = [
      `Ran in ${fmt(run.elapsedMs, 'milliseconds')}`,
      scanned !== undefined && `${plural(scanned, 'row')} scanned`,
      sinceMs > run.range.fromMs && `Data since ${clock(sinceMs, run.range.toMs, true)}`,
      !hasVariable(vis, 'start_time')
        ? 'The time picker does not apply to this script'
        : !live.value &&
          !hasVariable(vis, 'end_time') &&
          'No end_time variable: the range ends now',
    ],
    warnings = [
      capture?.dropped_events && `${plural(capture.dropped_events, 'event')} dropped`,
      capture?.discarded_exchanges && `${plural(capture.discarded_exchanges, 'request')} discarded`,
    ].filter(Boolean);
  return (
    <p class="px-summary">
      {notes.filter(Boolean).join(' · ')}
      {warnings.length > 0 && (
        <span class="c-warn" title="Counted since capture started">
          {' · '}
          {warnings.join(' · ')}
        </span>
      )}
    </p>
  );
}
