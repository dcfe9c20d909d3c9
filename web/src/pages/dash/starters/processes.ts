// Who uses processor and memory, and how many there are of them.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { choice, hosts, INSTANCE, panelMaker, QUICK } from './kit.ts';

export function processes(): Dashboard {
  const at = panelMaker(),
    mine = `{${INSTANCE}, name=~"$process"}`;
  return newDashboard('Processes', {
    description: 'CPU and memory by process name, and process states',
    tags: ['host'],
    time: QUICK,
    variables: [
      hosts('belfry_process_memory_bytes'),
      choice(
        'process',
        'Process',
        'label_values(belfry_process_memory_bytes{instance=~"$instance"}, name)',
      ),
    ],
    panels: [
      at(0, 0, 12, 9, 'timeseries', 'CPU', {
        description: 'Fraction of one core, for the current top eight processes',
        q: [[`topk(8, belfry_process_cpu_ratio${mine})`, '{{name}}']],
        unit: 'ratio',
      }),
      at(12, 0, 12, 9, 'timeseries', 'Memory', {
        q: [[`topk(8, belfry_process_memory_bytes${mine})`, '{{name}}']],
        unit: 'bytes',
      }),
      at(0, 9, 14, 10, 'table', 'Current usage', {
        q: [
          [`belfry_process_cpu_ratio${mine}`, 'CPU'],
          [`belfry_process_memory_bytes${mine}`, 'Memory'],
          [`belfry_process_count${mine}`, 'Processes'],
        ],
        overrides: [
          { by: 'name', match: 'name', name: 'Process', order: 0 },
          { by: 'name', match: 'job', hidden: true },
        ],
      }),
      at(14, 9, 10, 5, 'timeseries', 'Running and blocked', {
        q: [
          [`node_procs_running{${INSTANCE}}`, 'running'],
          [`node_procs_blocked{${INSTANCE}}`, 'blocked on I/O'],
        ],
        unit: 'count',
      }),
      at(14, 14, 10, 5, 'timeseries', 'New processes', {
        q: [[`rate(node_forks_total{${INSTANCE}}[$__rate_interval])`, 'started']],
        unit: 'per_s',
      }),
    ],
  });
}
