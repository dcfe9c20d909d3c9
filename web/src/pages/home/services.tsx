// Services by error rate and the latest error logs. Shown only when traces or error logs exist.
import { newestOf } from '../../api/logs.ts';
import { listServices } from '../../api/services.ts';
import { entityKey } from '../../lib/entity.ts';
import { inEnvironment, logqlIn } from '../../lib/environment.ts';
import type { Range } from '../../lib/timespec.ts';
import { fmt, plural } from '../../lib/units.ts';
import { Empty, Panel } from '../../parts/empty.tsx';
import { scopeText } from '../../parts/entity_table.tsx';
import { LineList } from '../../parts/line_list.tsx';
import { Glyph } from '../../parts/state.tsx';
import { entityHref } from '../../state/entity_links.ts';
import { usePoll } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { chips, environment, href } from '../../state/url.ts';
import { passes } from '../../lib/filters.ts';

const WINDOW_MS = 900_000,
  EVERY_MS = 15_000,
  SERVICES = 6,
  LINES = 8,
  FAILING_RATIO = 0.01,
  ERRORS = ['error', 'fatal'].map((level) => `{} | detected_level="${level}"`),
  LAST_15_MIN = { t: 'now-15m..now' };
const recent = (): Range => ({ fromMs: serverNow() - WINDOW_MS, toMs: serverNow() });

export default function HomeServices() {
  const l = usePoll((s) => listServices(recent(), s), EVERY_MS).value,
    errors = usePoll(
      (s) =>
        newestOf(
          ERRORS.map((q) => logqlIn(q, environment.value)),
          recent(),
          LINES,
          s,
        ),
      EVERY_MS,
    ).value,
    filters = chips.value.filter((c) => c.name === 'service'),
    services = (l.data ?? [])
      .filter(
        (s) =>
          s.name &&
          inEnvironment(s.environment, environment.value) &&
          passes({ service: s.name }, filters),
      )
      .sort((a, b) => (b.failed_ratio ?? 0) - (a.failed_ratio ?? 0) || b.per_s - a.per_s);
  if (!services.length && !errors.data?.length) return null;
  return (
    <div class="cols2">
      <section class="panel oh" aria-labelledby="hs">
        <header>
          <h2 id="hs">Services</h2>
          <span class="sub">highest error rate in the last 15 minutes</span>
          <span class="r">
            <a class="link" href={href('/services', { t: undefined })}>
              {services.length > SERVICES
                ? `All ${plural(services.length, 'service')}`
                : 'Open Services'}
            </a>
          </span>
        </header>
        <Panel l={l} what="the services">
          {() =>
            services.length ? (
              <table class="tbl services-t">
                <thead>
                  <tr>
                    <th scope="col">Service</th>
                    {['Requests', 'Error rate', 'p95'].map((title) => (
                      <th key={title} scope="col" class="num">
                        {title}
                      </th>
                    ))}
                  </tr>
                </thead>
                <tbody>
                  {services.slice(0, SERVICES).map((s) => {
                    const failing = (s.failed_ratio ?? 0) >= FAILING_RATIO;
                    return (
                      <tr key={entityKey({ ...s, type: 'service' })}>
                        <td class="cut">
                          <a
                            class="name st"
                            href={entityHref({ ...s, type: 'service' }, { t: undefined })}
                          >
                            <Glyph s={failing ? 'alarm' : 'ok'} />
                            <span class="cut">{s.name}</span>
                          </a>{' '}
                          <span class="faint">{scopeText(s)}</span>
                        </td>
                        <td class="num">{fmt(s.per_s, 'per_s')}</td>
                        <td class={'num' + (failing ? ' c-alarm' : '')}>
                          {fmt(s.failed_ratio, 'ratio')}
                        </td>
                        <td class="num">{fmt(s.p95_ms, 'milliseconds')}</td>
                      </tr>
                    );
                  })}
                </tbody>
              </table>
            ) : (
              <Empty icon="services" title="No spans in the last 15 minutes" />
            )
          }
        </Panel>
      </section>
      <section class="panel lg-last" aria-labelledby="he">
        <header>
          <h2 id="he">Latest error logs</h2>
          <span class="r">
            <a class="link" href={href('/errors', LAST_15_MIN)}>
              Exceptions
            </a>
            <a
              class="link"
              href={href('/logs', { w: 'level:error OR level:fatal', ...LAST_15_MIN })}
            >
              Open Logs
            </a>
          </span>
        </header>
        <Panel l={errors} what="the error logs">
          {(lines) =>
            lines.length ? (
              <LineList lines={lines} nearMs={serverNow()} />
            ) : (
              <Empty icon="check" title="No error logs in the last 15 minutes" />
            )
          }
        </Panel>
      </section>
    </div>
  );
}
