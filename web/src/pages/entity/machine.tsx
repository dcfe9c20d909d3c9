// A host's hardware, containers and systemd units at the end of the time range. What it lacks is omitted.
import { getReadings } from '../../api/machine.ts';
import { ofHost } from '../../lib/hosts.ts';
import { inert } from '../../lib/logs/line.ts';
import { machineParts, machineQueries, type Part } from '../../lib/machine.ts';
import { quote } from '../../lib/parse/promql.ts';
import { Panel } from '../../parts/empty.tsx';
import { ObjectTable, StatusText } from '../../parts/kubernetes_tables.tsx';
import { Mid } from '../../parts/mid.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { useAsk } from '../../state/live.ts';
import { range, serverNow } from '../../state/time.ts';
import { href } from '../../state/url.ts';
import type { TabProps } from './tab.ts';

const ROWS = 8;

function seriesHref({ labels: { __name__: metric, ...labels } }: Part): string {
  const matchers = Object.entries(labels).map(([name, value]) => `${name}=${quote(value)}`);
  return href('/metrics', { q: `${metric}{${matchers.join(', ')}}` });
}

function Parts({
  title,
  note,
  rows,
  link = seriesHref,
}: {
  title: string;
  note?: string;
  rows: Part[];
  link?: (p: Part) => string;
}) {
  if (!rows.length) return null;
  return (
    <section class="panel oh" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {note && <span class="sub">{note}</span>}
      </header>
      <ObjectTable
        rows={rows}
        first={ROWS}
        columns={[
          {
            title: 'Name',
            cell: (p) => (
              <a class="name" href={link(p)} aria-label={p.name}>
                <Mid text={inert(p.name)} />
              </a>
            ),
          },
          { title: 'Status', cell: (p) => <StatusText of={p} /> },
          { title: 'Details', look: 'prose', cell: (p) => inert(p.details) },
        ]}
      />
    </section>
  );
}

export function Machine({ entity }: TabProps) {
  const host = ofHost(entity),
    { toMs } = range.value;
  const l = useAsk(
    async (s) =>
      machineParts(await getReadings(machineQueries(host), Math.min(toMs, serverNow()), s)),
    [host, toMs],
    host,
  ).value;
  if (!l.error && !Object.values(l.data ?? {}).some((rows) => rows.length)) return null;
  return (
    <Panel l={l} what="the hardware, containers and units">
      {(parts) => (
        <div class="machine">
          <Parts title="Collector errors" note="values are missing or stale" rows={parts.errors} />
          <Parts title="Hardware" rows={parts.hardware} />
          <Parts
            title="Containers"
            rows={parts.containers}
            link={(p) => entityHref({ type: 'container', name: p.name, namespace: entity.name })}
          />
          <Parts title="systemd units" rows={parts.units} />
        </div>
      )}
    </Panel>
  );
}
