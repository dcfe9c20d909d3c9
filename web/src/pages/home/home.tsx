// Home: this host and Belfry's own pipeline, live, with nothing to configure.
import { useEffect } from 'preact/hooks';
import { session } from '../../api/session.ts';
import { getStatus } from '../../api/status.ts';
import { later } from '../../parts/later.tsx';
import { wantMetrics } from '../../state/catalog.ts';
import { usePoll } from '../../state/live.ts';
import { useBell, useIncidents } from './bell.ts';
import { HostPanel } from './host_panel.tsx';
import { Feeds } from './feeds.tsx';
import { liveHost } from './host_data.ts';
import { Tiles } from './tiles.tsx';
import { Watch } from './watch.tsx';

const STATUS_MS = 2000,
  HOST_MS = 1000;

const Services = later(() => import('./services.tsx')),
  OpenIncidents = later(() => import('./incidents.tsx'));

export default function Home() {
  const status = usePoll(getStatus, STATUS_MS).value;
  const bell = useBell();
  const incidents = useIncidents(bell.data);
  const host = usePoll(liveHost, HOST_MS).value;
  // The server's host belongs to the default tenant; members of other tenants get no series.
  const hasHost = (session.value?.tenant || 'default') === 'default' || !!host.data?.series.length;
  useEffect(() => {
    void wantMetrics();
  }, []);
  return (
    <div class="page">
      <h1 class="vh">Home</h1>
      {incidents.length > 0 && <OpenIncidents incidents={incidents} />}
      <Watch />
      <Tiles status={status.data} bell={bell} />
      <Services />
      {hasHost && <HostPanel l={host} />}
      <Feeds status={status} host={hasHost ? host : null} bell={bell} incidents={incidents} />
    </div>
  );
}
