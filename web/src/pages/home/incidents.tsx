// Leads Home while alarms fire together.
import type { Incident } from '../../api/insights.ts';
import { IncidentLinks } from '../../parts/incident_list.tsx';
import { href } from '../../state/url.ts';

const SHOWN = 3;

export default function OpenIncidents({ incidents }: { incidents: readonly Incident[] }) {
  return (
    <section class="panel open-incidents" aria-label="Open incidents">
      <header>
        <h2>Open incidents</h2>
        <span class="r">
          <a class="link" href={href('/incidents')}>
            {incidents.length > SHOWN ? `${incidents.length - SHOWN} more` : 'All incidents'}
          </a>
        </span>
      </header>
      <IncidentLinks incidents={incidents.slice(0, SHOWN)} />
    </section>
  );
}
