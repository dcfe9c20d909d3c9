import type { ComponentChildren } from 'preact';
import type { AlarmList } from '../../api/alarms.ts';
import type { Status } from '../../api/status.ts';
import { listHosts } from '../../api/hosts.ts';
import { nearestSeriesLimit } from '../../lib/series_limit.ts';
import { diskLasts } from '../../lib/disk_lasts.ts';
import { shortOf, STATES, WORD } from '../../lib/alarm_words.ts';
import { lasted } from '../../lib/timespec.ts';
import { bigParts, fmt, plural, show, whole, type Shown } from '../../lib/units.ts';
import { Bar, Glyph } from '../../parts/state.tsx';
import { Spark } from '../../parts/spark.tsx';
import { metrics } from '../../state/catalog.ts';
import { hostMatchers, filtersSaid } from '../../state/filter.ts';
import { frame, receivedHistory, usePoll, type Loaded } from '../../state/live.ts';
import { serverNow } from '../../state/time.ts';
import { href } from '../../state/url.ts';

const Tile = ({
  to,
  label,
  big,
  unit,
  children,
  extra,
}: {
  to: string;
  label: string;
  big: ComponentChildren;
  unit?: string;
  children: ComponentChildren;
  extra?: ComponentChildren;
}) => (
  <a class="panel tile" href={to}>
    <span class="label">{label}</span>
    <span class="big">
      {big}
      {unit && <small>{unit}</small>}
    </span>
    <span class="foot2">{children}</span>
    {extra}
  </a>
);
const Big = (s: Shown | null): [string, string] => (s ? bigParts(s) : ['–', '']);

const HOSTS_MS = 10_000;

export function Tiles({ status, bell }: { status: Status | null; bell: Loaded<AlarmList> }) {
  const counts = bell.data?.counts,
    alarms = counts ? counts.OK + counts.ALARM + counts.UNDETERMINED : 0,
    first = bell.data?.alarms
      .filter((a) => a.state === 'ALARM')
      .sort((a, b) => b.since_ms - a.since_ms)[0];
  const f = frame.value.data,
    total = metrics.value?.total_series ?? null;
  const held = hostMatchers(),
    hosts = usePoll((s) => listHosts(serverNow(), held, s), HOSTS_MS, false, [held]).value.data,
    silent = hosts?.filter((h) => !h.up) ?? [];
  const [rate, rateUnit] = Big(f ? show(f.received_per_s, 'per_s') : null);
  const limit = nearestSeriesLimit(status?.limits ?? []);
  const lasts = status && diskLasts(status),
    store = status?.stores.find((x) => x.id === 'metric');
  const disk = status?.disk;
  return (
    <section class="tiles" aria-label="Overview">
      <Tile
        to={href('/alarms', { t: undefined })}
        label="Alarms"
        big={
          !counts ? (
            '–'
          ) : (
            <span class="bell-n">
              {STATES.map((st) => (
                <span key={st} class={st === 'OK' ? 'dim' : ''}>
                  <Glyph s={shortOf(st)} />
                  {whole(counts[st])}
                  <span class="vh"> {WORD[st]}</span>
                </span>
              ))}
            </span>
          )
        }
      >
        {bell.error && !bell.data ? (
          <span class="faint cut" title={bell.error}>
            unknown
          </span>
        ) : first ? (
          <>
            <span class="c-alarm cut">
              {first.name}, {lasted(serverNow() - first.since_ms)}
            </span>
            <span class="grow" />
            <span class="faint">open</span>
          </>
        ) : counts ? (
          alarms ? (
            <>
              <Glyph s={counts.UNDETERMINED ? 'undet' : 'ok'} />
              <span class="cut">
                {counts.UNDETERMINED
                  ? `none firing, ${counts.UNDETERMINED} with no data`
                  : 'none firing'}
              </span>
            </>
          ) : (
            <span class="faint cut">{held ? `none match ${filtersSaid()}` : 'none yet'}</span>
          )
        ) : (
          <span class="faint">loading</span>
        )}
      </Tile>
      <Tile
        to={
          silent.length === 1
            ? href(`/hosts/${encodeURIComponent(silent[0]!.host)}`, { t: undefined })
            : href('/hosts', { t: undefined, show: silent.length ? 'silent' : undefined })
        }
        label="Hosts"
        big={hosts ? String(hosts.length - silent.length) : '–'}
        unit={hosts ? `of ${hosts.length} up` : ''}
      >
        {!hosts ? (
          <span class="faint">–</span>
        ) : silent.length ? (
          <>
            <Glyph s="undet" />
            <span class="cut">
              {silent.length === 1
                ? `${silent[0]!.host} not reporting${silent[0]!.lastMs ? ` for ${lasted(serverNow() - silent[0]!.lastMs)}` : ''}`
                : `${plural(silent.length, 'host')} not reporting`}
            </span>
          </>
        ) : hosts.length ? (
          <>
            <Glyph s="ok" />
            <span class="cut">all hosts reporting</span>
          </>
        ) : (
          <span class="cut faint">
            {held ? `none match ${filtersSaid()}` : 'no host metrics stored yet'}
          </span>
        )}
      </Tile>
      <Tile
        to={href('/status')}
        label="Samples ingested"
        big={rate}
        unit={rateUnit}
        extra={
          <Spark
            v={
              status?.pipeline.received.history?.length
                ? status.pipeline.received.history
                : receivedHistory.value
            }
            w={88}
            h={28}
            c="s1"
          />
        }
      >
        {status ? (
          <>
            {status.pipeline.received.senders ? (
              <>
                <span>
                  <b>{fmt(status.pipeline.received.bytes_per_s, 'bytes_per_s')}</b>
                </span>
                <span class="opt">
                  from <b>{plural(status.pipeline.received.senders, 'client')}</b>
                </span>
              </>
            ) : (
              <span class="cut">collected by this server</span>
            )}
          </>
        ) : (
          <span class="faint">loading</span>
        )}
      </Tile>
      <Tile
        to={href('/metrics', { view: 'cardinality', q: undefined })}
        label="Series"
        big={total == null ? '–' : whole(total)}
      >
        {limit ? (
          <span class="grow tile-bar">
            <Bar ratio={limit.ratio} tone="c-bronze" />
            <span class="small">{limit.text}</span>
          </span>
        ) : (
          <span>{metrics.value ? plural(metrics.value.metrics.length, 'metric name') : '–'}</span>
        )}
      </Tile>
      <Tile
        to={href('/status')}
        label="Disk full in"
        big={lasts?.big ?? '–'}
        unit={lasts?.unit ?? ''}
      >
        {disk ? (
          <span class="grow tile-bar">
            <Bar
              ratio={1 - disk.free_bytes / disk.total_bytes}
              tone={disk.guard === 'ok' ? 'c-bronze' : 'c-alarm'}
            />
            <span class="small">
              {fmt(disk.total_bytes - disk.free_bytes, 'bytes_si')} of{' '}
              {fmt(disk.total_bytes, 'bytes_si')} used
              {store?.bytes_per_day ? (
                <span class="opt">, +{fmt(store.bytes_per_day, 'bytes_si')} per day</span>
              ) : null}
            </span>
          </span>
        ) : (
          <span class="faint">–</span>
        )}
      </Tile>
    </section>
  );
}
