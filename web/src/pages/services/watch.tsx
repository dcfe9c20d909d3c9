// Ready-made alarms and anomaly monitors of a service: each opens its form, filled in; nothing runs until it is saved.
import { Ico } from '../../parts/icon.tsx';
import { href } from '../../state/url.ts';
import { countQuery, errorQuery, p95Query } from './queries.ts';

const WINDOW = '5m';

export function Watch({ name, selector }: { name: string; selector: string }) {
  const failures = errorQuery(selector, WINDOW),
    alarms = [
      [`${name} error rate`, 'Error rate', failures],
      [`${name} latency`, 'p95 latency', p95Query(selector, WINDOW)],
    ] as const,
    monitors = [
      [`${name} request rate`, 'Request rate', countQuery(selector, WINDOW)],
      [`${name} latency`, 'p95 latency', p95Query(selector, WINDOW)],
      [`${name} error rate`, 'Error rate', failures],
    ] as const;
  return (
    <section class="panel feed" aria-labelledby="sw">
      <header>
        <h2 id="sw">Suggested alarms</h2>
        <span class="sub">inactive until saved</span>
      </header>
      <ul>
        {alarms.map(([title, words, q]) => (
          <li key={title}>
            <Ico n="alarms" c="faint" s />
            <a class="two" href={href('/alarms/new', { q, name: title, t: undefined })}>
              <span class="cut">Alarm: {title}</span>
              <span class="faint">{words} above a threshold</span>
            </a>
          </li>
        ))}
        {monitors.map(([title, words, q]) => (
          <li key={title}>
            <Ico n="metrics" c="faint" s />
            <a
              class="two"
              href={href('/alarms/definitions', {
                tab: 'anomalies',
                new: 'monitor',
                name: title,
                q,
                t: undefined,
              })}
            >
              <span class="cut">Anomalies: {title}</span>
              <span class="faint">{words} outside the expected range</span>
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}
