// The routing configuration behind "Send all alarms here". Pure.

const MARK =
  '# Written by "Send all alarms here". Once it is edited by hand, that button no longer changes it.\n';

/** With Alertmanager's defaults, a second failure of the same kind would wait for five minutes. */
const TIMING = '  group_wait: 10s\n  group_interval: 30s\n';

/** Watchdog and InfoInhibitor of kube-prometheus report no failure. */
const CONTROL_ROUTE = '    - matchers: [severity="none"]\n      receiver: "null"\n';
const NULL_RECEIVER = 'receivers:\n  - name: "null"\n';

/** Sends every alarm to each of these receivers. */
export const defaultRouteYaml = (receivers: readonly string[]): string =>
  receivers.length
    ? `${MARK}route:\n  receiver: ${JSON.stringify(receivers[0])}\n  group_by: [alertname]\n${TIMING}  routes:\n` +
      CONTROL_ROUTE +
      receivers
        .map((name) => `    - receiver: ${JSON.stringify(name)}\n      continue: true\n`)
        .join('') +
      NULL_RECEIVER
    : '';

/** The receivers of all alarms; null if the configuration was written by someone else and must not be replaced. */
export function defaultReceivers(yaml: string): string[] | null {
  if (!yaml.trim()) return [];
  try {
    const names = [...yaml.matchAll(/^ {4}- receiver: (".*")$/gm)].map(
      (m) => JSON.parse(m[1]!) as string,
    );
    const own = defaultRouteYaml(names);
    const earlier = own.replace(CONTROL_ROUTE, '').replace(NULL_RECEIVER, '');
    return [own, earlier, earlier.replace(TIMING, '')].includes(yaml) ? names : null;
  } catch {
    return null;
  }
}

/** A new alarm notifies the only receiver, unless that already gets all alarms. */
export const preselectedReceivers = (ids: string[], routingYaml: string): string[] =>
  ids.length === 1 && !defaultReceivers(routingYaml)?.length ? ids : [];
