// A host's hardware, systemd units and containers as table rows, from one instant query. Pure.
import { hostOf } from './hosts.ts';
import { fmt, plural, type Unit } from './units.ts';

type Labels = Readonly<Record<string, string>>;
export interface Reading {
  labels: Labels;
  value: number;
}
export type Health = 'alarm' | 'pending' | 'undet' | 'ok';
export interface Part {
  name: string;
  health: Health;
  status: string;
  details: string;
  /** The series that the row links to. */
  labels: Labels;
}

const CONTAINER_METRICS = [
  'belfry_container_.+',
  'container_(health_state|memory_working_set_bytes|spec_memory_limit_bytes)',
];
const METRICS = [
  'node_(md|thermal_zone|power_supply|hwmon_temp)_.+',
  'node_hwmon_(fan_rpm|chip_names|sensor_label)',
  'node_(zfs_zpool_state|btrfs_device_errors_total|systemd_service_restart_total)',
  'smartctl_device(_smart_status|_temperature|_percentage_used|_media_errors|_attribute)?',
  'belfry_(md|btrfs|emmc|thermal_zone|systemd|host)_.+',
  ...CONTAINER_METRICS,
];

const containerCpu = (matchers: string): string =>
  `label_replace(sum by (instance, name) (rate(container_cpu_usage_seconds_total{${matchers}}[5m])), "__name__", "cpu", "", "")`;

/** They are separate because `or` would merge series that differ only in their name. */
export const machineQueries = (host: string): string[] => [
  `{__name__=~"${METRICS.join('|')}",${host}}`,
  `node_systemd_unit_state{${host}} > 0`,
  containerCpu(host),
];

const OUTSIDE_KUBERNETES = 'name!="",pod=""';
/** For the containers of all hosts. */
export const CONTAINER_QUERIES: readonly string[] = [
  `{__name__=~"${CONTAINER_METRICS.join('|')}",${OUTSIDE_KUBERNETES}}`,
  containerCpu(OUTSIDE_KUBERNETES),
];

/** The readings of a metric, optionally those that have these labels. */
type Select = (metric: string, like?: Record<string, string | undefined>) => Reading[];
type Detail = string | false | 0 | undefined;

const part = (
  r: Reading,
  name = '',
  [health, status]: [Health, string],
  ...details: Detail[]
): Part => ({
  name,
  health,
  status,
  details: details.filter(Boolean).join(' · '),
  labels: r.labels,
});
const sum = (rows: Reading[]): number => rows.reduce((total, r) => total + r.value, 0);
const shown = ([r]: Reading[], unit: Unit, suffix = ''): Detail => r && fmt(r.value, unit) + suffix;
const counted = (rows: Reading[], noun: string): Detail => sum(rows) && plural(sum(rows), noun);

function arrays(select: Select): Part[] {
  const md = select('node_md_disks', { state: 'active' }).map((r) => {
    const { device } = r.labels,
      of = (metric: string) => select(metric, { device }),
      required = sum(of('node_md_disks_required')),
      state = of('node_md_state').find((s) => s.value)?.labels['state'] ?? '',
      failed = sum(select('node_md_disks', { device, state: 'failed' }));
    return part(
      r,
      `RAID ${device}`,
      r.value < required
        ? ['alarm', 'degraded']
        : [state === 'inactive' ? 'alarm' : failed ? 'pending' : 'ok', state],
      `${r.value} of ${plural(required, 'disk')}`,
      ...of('belfry_md_sync_ratio').map((s) => `${state} ${fmt(s.value, 'ratio')}`),
      ...of('belfry_md_failed_member').map((m) => `${m.labels['member']} failed`),
    );
  });
  const zfs = select('node_zfs_zpool_state')
    .filter((r) => r.value)
    .map((r) => {
      const { zpool, state = '' } = r.labels;
      return part(r, `ZFS ${zpool}`, [state === 'online' ? 'ok' : 'alarm', state]);
    });
  const btrfs = select('belfry_btrfs_device_missing').map((r) => {
    const { uuid, device } = r.labels,
      errors = counted(select('node_btrfs_device_errors_total', { uuid, device }), 'error');
    return part(
      r,
      `Btrfs device ${device}`,
      r.value ? ['alarm', 'missing'] : errors ? ['pending', errors] : ['ok', 'online'],
      uuid,
    );
  });
  return [...md, ...zfs, ...btrfs];
}

function disks(select: Select): Part[] {
  const disk = (r: Reading, fails: boolean, wearMetric: string): Part => {
    const { device } = r.labels,
      identity = select('smartctl_device', { device })[0]?.labels,
      wear = select(wearMetric, { device }),
      sectors = (attribute_id: string, noun: string) =>
        counted(
          select('smartctl_device_attribute', {
            device,
            attribute_id,
            attribute_value_type: 'raw',
          }),
          noun,
        ),
      unreadable = sectors('197', 'pending sector') || sectors('198', 'uncorrectable sector');
    return part(
      r,
      `Disk ${device}`,
      fails
        ? ['alarm', 'failing']
        : unreadable
          ? ['pending', unreadable]
          : sum(wear) >= 90
            ? ['pending', 'worn']
            : ['ok', 'healthy'],
      identity?.['model_name'],
      identity?.['serial_number'],
      shown(
        select('smartctl_device_temperature', { device, temperature_type: 'current' }),
        'celsius',
      ),
      shown(wear, 'percent', ' worn'),
      sectors('5', 'reallocated sector'),
      counted(select('smartctl_device_media_errors', { device }), 'media error'),
    );
  };
  return [
    ...select('smartctl_device_smart_status').map((r) =>
      disk(r, !r.value, 'smartctl_device_percentage_used'),
    ),
    ...select('belfry_emmc_pre_eol').map((r) =>
      disk(r, r.value >= 3, 'belfry_emmc_percentage_used'),
    ),
  ];
}

const batteries = (select: Select): Part[] =>
  select('node_power_supply_capacity').flatMap((r) => {
    const { power_supply } = r.labels,
      { scope, status } = select('node_power_supply_info', { power_supply })[0]?.labels ?? {},
      isLow = status === 'Discharging' && r.value < 20;
    return scope === 'Device'
      ? []
      : part(
          r,
          `Battery ${power_supply}`,
          [isLow ? 'alarm' : 'ok', fmt(r.value, 'percent')],
          status?.toLowerCase(),
        );
  });

/** The thresholds are those of the alarm "Host is overheating". */
function sensors(select: Select): Part[] {
  const nameOf = ({ labels: { chip, sensor } }: Reading): string =>
    `${select('node_hwmon_chip_names', { chip })[0]?.labels['chip_name'] ?? chip} ` +
    (select('node_hwmon_sensor_label', { chip, sensor })[0]?.labels['label'] ?? sensor);
  const temperature = (r: Reading, name: string, limitMetric: string): Part => {
    const { chip, sensor, zone } = r.labels,
      limit = sum(select(limitMetric, { chip, sensor, zone })),
      isHot =
        (limit > 50 && r.value >= limit - 5 && r.value < 127) ||
        (/^(cpu|soc).thermal$/.test(name) && r.value >= 85);
    return part(
      r,
      name,
      [isHot ? 'alarm' : 'ok', fmt(r.value, 'celsius')],
      limit > 50 && `critical at ${fmt(limit, 'celsius')}`,
    );
  };
  return [
    ...select('node_thermal_zone_temp').map((r) =>
      temperature(r, r.labels['type'] ?? '', 'belfry_thermal_zone_critical_celsius'),
    ),
    ...select('node_hwmon_temp_celsius').map((r) =>
      temperature(r, nameOf(r), 'node_hwmon_temp_crit_celsius'),
    ),
    ...select('node_hwmon_fan_rpm').map((r) => part(r, nameOf(r), ['ok', `${r.value} rpm`])),
  ];
}

const STATE_HEALTH = new Map<string, Health>([
  ['active', 'ok'],
  ['running', 'ok'],
  ['activating', 'pending'],
  ['restarting', 'pending'],
  ['failed', 'alarm'],
  ['unhealthy', 'alarm'],
]);
const stateOf = (state = ''): [Health, string] => [STATE_HEALTH.get(state) ?? 'undet', state];

const units = (select: Select): Part[] =>
  select('node_systemd_unit_state').map((r) => {
    const { name, state } = r.labels,
      [exit] = select('belfry_systemd_service_exit_status', { name });
    return part(
      r,
      name,
      stateOf(state),
      exit && `${exit.labels['result']}, status ${exit.value}`,
      counted(select('node_systemd_service_restart_total', { name }), 'restart'),
    );
  });

const containers = (select: Select): Part[] =>
  select('belfry_container_state').map((r) => {
    const { name, state, image } = r.labels,
      of = (metric: string) => select(metric, { name }),
      [exit] = of('belfry_container_exit_code'),
      limit = sum(of('container_spec_memory_limit_bytes'));
    return part(
      r,
      name,
      stateOf(of('container_health_state')[0]?.value === 0 ? 'unhealthy' : state),
      exit ? `exit code ${exit.value}` : shown(of('cpu'), 'ratio', ' CPU'),
      exit?.labels['reason'],
      shown(
        of('container_memory_working_set_bytes'),
        'bytes',
        limit ? ` of ${fmt(limit, 'bytes')}` : '',
      ),
      counted(of('belfry_container_restarts_total'), 'restart'),
      image,
    );
  });

const collectorErrors = (select: Select): Part[] => [
  ...select('belfry_host_collector_error').map((r) =>
    part(
      r,
      r.labels['collector'],
      r.value >= 2 ? ['alarm', 'failing'] : ['undet', 'not readable'],
      r.labels['error'],
    ),
  ),
  ...select('belfry_host_filesystems_omitted').map((r) =>
    part(r, 'filesystem', ['pending', 'incomplete'], `${plural(r.value, 'mount')} over the limit`),
  ),
];

const URGENCY: readonly Health[] = ['alarm', 'pending', 'ok', 'undet'];
const byUrgency = (a: Part, b: Part): number =>
  URGENCY.indexOf(a.health) - URGENCY.indexOf(b.health);
const byName = (a: Part, b: Part): number => a.name.localeCompare(b.name, 'en', { numeric: true });

function byLabel(readings: readonly Reading[], label: string): Map<string, Reading[]> {
  const groups = new Map<string, Reading[]>();
  for (const r of readings) {
    const value = r.labels[label] ?? '';
    if (!groups.get(value)?.push(r)) groups.set(value, [r]);
  }
  return groups;
}

/** Each list starts with what needs attention. */
export function machineParts(readings: readonly Reading[]) {
  const byMetric = byLabel(readings, '__name__');
  const select: Select = (metric, like = {}) => {
    const wanted = Object.entries(like);
    return (byMetric.get(metric) ?? []).filter((r) => wanted.every(([k, v]) => r.labels[k] === v));
  };
  const list = (...kinds: ((select: Select) => Part[])[]): Part[] =>
    kinds.flatMap((kind) => kind(select).sort(byName)).sort(byUrgency);
  return {
    errors: list(collectorErrors),
    hardware: list(arrays, disks, batteries, sensors),
    containers: list(containers),
    units: list(units),
  };
}

/** Its namespace is its host, as in the entity index. */
export type Container = Part & { namespace: string };

/** The containers of all hosts, starting with those that need attention. */
export const allContainers = (readings: readonly Reading[]): Container[] =>
  [...byLabel(readings, 'instance')]
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
    .flatMap(([instance, own]) =>
      machineParts(own).containers.map((c) => ({ ...c, namespace: hostOf(instance) })),
    )
    .sort(byUrgency);
