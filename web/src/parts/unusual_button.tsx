import { can } from '../api/session.ts';
import type { Unit } from '../lib/units.ts';
import { Ico } from './icon.tsx';
import { anomalyRequest, type ChartQuery } from '../state/chart_actions.ts';

/** "Alert when unusual", in a corner of a chart. */
export function UnusualButton({
  title,
  unit,
  queries,
}: {
  title: string;
  unit: Unit;
  queries: readonly ChartQuery[] | undefined;
}) {
  if (!queries?.length || !can('alarms.write')) return null;
  return (
    <button
      type="button"
      class="ctl sm ghost chart-alert"
      aria-label="Alert when unusual"
      title="Alert when unusual"
      aria-haspopup="dialog"
      onClick={() => {
        anomalyRequest.value = { title, queries: queries.map((q) => ({ unit, ...q })) };
      }}
    >
      <Ico n="anomaly" s />
      <span>Alert when unusual</span>
    </button>
  );
}
