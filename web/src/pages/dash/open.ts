// Reads a stored dashboard. The Grafana importer is loaded only for dashboards that need it.
import type { Stored } from '../../api/dashboards.ts';
import { FORMAT } from '../../lib/dash/model.ts';
import { obj } from '../../lib/grafana/report.ts';

export async function converted(stored: Stored): Promise<Stored> {
  if (obj(stored.dashboard)['format'] === FORMAT) return stored;
  const { openDashboard } = await import('../../lib/grafana/import.ts'),
    dashboard = openDashboard(stored.dashboard, stored.updated_ms);
  if (dashboard instanceof Error) throw dashboard;
  return { ...stored, dashboard };
}
