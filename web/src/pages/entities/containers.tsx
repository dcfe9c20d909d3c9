// The state of the Docker and Podman containers of all hosts, including stopped ones.
import { getReadings } from '../../api/machine.ts';
import { promqlIn } from '../../lib/environment.ts';
import { inert } from '../../lib/logs/line.ts';
import { allContainers, CONTAINER_QUERIES, type Container } from '../../lib/machine.ts';
import { nameColumn, StatusText, type Column } from '../../parts/kubernetes_tables.tsx';
import { Mid } from '../../parts/mid.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { environmentLabels } from '../../state/environments.ts';
import { useAsk, type Loaded } from '../../state/live.ts';
import { range, serverNow } from '../../state/time.ts';
import { environment, param } from '../../state/url.ts';

export const CONTAINER_COLUMNS: readonly Column<Container>[] = [
  nameColumn('container'),
  {
    title: 'Host',
    look: 'labeled',
    cell: ({ namespace: host }) => (
      <a href={entityHref({ type: 'host', name: host })} aria-label={host}>
        <Mid text={host} />
      </a>
    ),
  },
  { title: 'Status', cell: (c) => <StatusText of={c} /> },
  { title: 'Details', look: 'prose', cell: (c) => inert(c.details) },
];

/** Their state at the end of the time range. */
export function useContainers(isWanted: boolean): Loaded<Container[]> {
  const { toMs } = range.value,
    about = JSON.stringify([isWanted, param('tenant'), environment.value]),
    load = async (s: AbortSignal) => {
      const queries = CONTAINER_QUERIES.map((q) =>
        promqlIn(q, environment.value, environmentLabels()),
      );
      return allContainers(await getReadings(queries, Math.min(toMs, serverNow()), s));
    };
  return useAsk(isWanted ? load : null, [about, toMs], about).value;
}
