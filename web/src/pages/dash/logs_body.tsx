// The newest lines of a panel's queries.
import { newestOf } from '../../api/logs.ts';
import type { Panel } from '../../lib/dash/model.ts';
import { interpolate, type Values } from '../../lib/dash/vars.ts';
import { Empty, Panel as Body } from '../../parts/empty.tsx';
import { LineList } from '../../parts/line_list.tsx';
import { useAsk } from '../../state/live.ts';
import { range } from '../../state/time.ts';
import { momentOf } from './panel_data.ts';

const LINES = 100,
  SMALL_PX = 560;

export const NoVariable = ({ name, brief }: { name: string; brief?: boolean }) => (
  <Empty icon="alert" title={`Variable $${name} is not defined`}>
    {!brief &&
      'The panel’s query uses it. Add the variable under Edit > Variables, or replace it with a value.'}
  </Empty>
);

export function LogsBody({
  p,
  values,
  title,
  width,
  missing,
}: {
  p: Panel;
  values: Values;
  title: string;
  width: number;
  /** Variables that the queries name, and that are not there. */
  missing: readonly string[];
}) {
  const r = range.value,
    moment = momentOf(p, 600, title, r.fromMs, r.toMs),
    queries = p.queries
      .filter((q) => !q.hidden && q.expr.trim())
      .map((q) => interpolate(q.expr, values, moment)),
    l = useAsk((s) => newestOf(queries, r, LINES, s), [queries.join('\n'), r.fromMs, r.toMs]).value;
  return (
    <Body l={l} what="log lines" rows={4}>
      {(lines) =>
        lines.length ? (
          <LineList lines={lines} nearMs={r.toMs} small={width < SMALL_PX} />
        ) : missing.length ? (
          <NoVariable name={missing[0]!} />
        ) : (
          <Empty icon="logs" title="No logs in this time range" />
        )
      }
    </Body>
  );
}
