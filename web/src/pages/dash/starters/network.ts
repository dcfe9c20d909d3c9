// What goes over the wires, what gets lost, and how many connections there are.
import { newDashboard, type Dashboard } from '../../../lib/dash/model.ts';
import { hosts, INSTANCE, panelMaker, QUICK } from './kit.ts';

export function network(): Dashboard {
  const at = panelMaker(),
    // Bridges and the ends of containers repeat what goes over the real ones.
    wires = `{${INSTANCE}, device!~"lo|ifb.*|veth.*|docker.*|br-.*|cni.*|cali.*|flannel.*"}`,
    rate = (metric: string): string => `rate(${metric}[$__rate_interval])`;
  const both = (what: string): { q: [string, string][] } => ({
    q: [
      [`${rate(`node_network_receive_${what}_total${wires}`)}`, 'in {{device}}'],
      [`${rate(`node_network_transmit_${what}_total${wires}`)}`, 'out {{device}}'],
    ],
  });
  return newDashboard('Network', {
    description: 'Traffic by interface, errors and connections',
    tags: ['host'],
    time: QUICK,
    variables: [hosts('node_network_receive_bytes_total')],
    panels: [
      at(0, 0, 24, 9, 'timeseries', 'Traffic', {
        description:
          'Outbound traffic is drawn below zero; bridges and container interfaces are excluded',
        ...both('bytes'),
        unit: 'bytes_per_s',
        overrides: [{ by: 'query', match: 'B', flip: true }],
      }),
      at(0, 9, 12, 8, 'timeseries', 'Packets', { ...both('packets'), unit: 'per_s' }),
      at(12, 9, 12, 8, 'timeseries', 'Dropped packets and errors', {
        q: [
          [
            `sum by (instance, device) (${rate(`node_network_receive_drop_total${wires}`)} + ${rate(`node_network_transmit_drop_total${wires}`)})`,
            'dropped {{device}}',
          ],
          [
            `sum by (instance, device) (${rate(`node_network_receive_errs_total${wires}`)} + ${rate(`node_network_transmit_errs_total${wires}`)})`,
            'errors {{device}}',
          ],
        ],
        unit: 'per_s',
      }),
      at(0, 17, 12, 8, 'timeseries', 'TCP connections', {
        q: [[`node_netstat_Tcp_CurrEstab{${INSTANCE}}`, 'established']],
        unit: 'count',
      }),
      at(12, 17, 12, 8, 'timeseries', 'TCP retransmissions', {
        description: 'Fraction of sent segments; above 1 % indicates packet loss',
        q: [
          [
            `${rate(`node_netstat_Tcp_RetransSegs{${INSTANCE}}`)} / ${rate(`node_netstat_Tcp_OutSegs{${INSTANCE}}`)}`,
            'retransmitted',
          ],
        ],
        unit: 'ratio',
        thresholds: [
          { value: null, tone: 'ok' },
          { value: 0.01, tone: 'warn' },
        ],
      }),
    ],
  });
}
