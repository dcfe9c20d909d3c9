// The schedule that exports a Live chart for its anomaly monitors. It is named after the metric that they query.
import { listMonitors } from '../../api/definitions.ts';
import { deleteSchedule, listSchedules, saveSchedule } from '../../api/schedules.ts';
import type { ChartQuery } from '../../state/chart_actions.ts';
import { NEW_SCHEDULE } from '../../widgets/schedule_settings.ts';

/** Schedules the export that a query needs, unless it is running. It is undone if `save` fails. */
export async function withExport<T>(
  { query, exportScript: script }: ChartQuery,
  save: () => Promise<T>,
): Promise<T> {
  if (!script) return save();
  const existing = (await listSchedules()).find((s) => s.name === query);
  if (existing?.enabled) return save();
  const { id } = await saveSchedule({ ...NEW_SCHEDULE, name: query, script }, existing?.id);
  try {
    return await save();
  } catch (e) {
    if (!existing) await deleteSchedule(id);
    throw e;
  }
}

/** Runs `remove`, then deletes the exports that only the monitors which it removed have read. */
export async function withoutUnusedExports(remove: () => Promise<void>): Promise<void> {
  const exportedQueries = async (): Promise<string[]> =>
      (await listMonitors()).map((m) => m.query).filter((query) => /^live_\w+$/.test(query)),
    before = await exportedQueries();
  await remove();
  if (!before.length) return;
  const after = await exportedQueries(),
    unused = before.filter((query) => !after.includes(query));
  if (!unused.length) return;
  for (const { id, name } of await listSchedules())
    if (unused.includes(name)) await deleteSchedule(id);
}
