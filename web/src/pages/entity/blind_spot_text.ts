// What capture cannot see of a service, and why. Pure.
import type { EntityRef } from '../../lib/entity.ts';
import { escapeRegex, quote } from '../../lib/parse/promql.ts';
import { fmt, plural } from '../../lib/units.ts';

export interface Finding {
  metric: Record<string, string | undefined>;
  value: [number, string];
}

const PEERS_SHOWN = 5,
  REASONS = [
    ['encrypted', 'the traffic is encrypted. Add the process to capture.tls_processes.'],
    ['unsupported_protocol', 'capture does not parse the protocol.'],
  ];

/** Each series has the label `finding`. */
export function blindSpotQuery(
  e: EntityRef & { aliases: readonly string[] },
  rangeMs: number,
): string {
  const scope = (label: string, prefix: string): string =>
      [
        `${label}=~${quote([e.name, ...e.aliases].map(escapeRegex).join('|'))}`,
        e.namespace && `${prefix}service_namespace=${quote(e.namespace)}`,
        e.environment && `${prefix}environment=${quote(e.environment)}`,
      ]
        .filter(Boolean)
        .join(', '),
    total = (finding: string, name: string, matchers: string, by = ''): string =>
      `label_replace(sum by (${by}) (increase(belfry_service_${name}_total{${matchers}}[${Math.ceil(rangeMs / 1000)}s] anchored)) > 0, "finding", "${finding}", "", "")`;
  return [
    total('requests', 'requests', `${scope('service', '')}, capture_node!=""`, 'outcome'),
    total('gaps', 'capture_gaps', scope('service', '')),
    total('from', 'unparsed_bytes', scope('server', 'server_'), 'client, reason'),
    total('to', 'unparsed_bytes', scope('client', 'client_'), 'server, reason'),
  ].join(' or ');
}

export function blindSpots(findings: readonly Finding[]): string[] {
  const matching = (labels: Record<string, string | undefined>): Finding[] =>
      findings.filter((f) => Object.entries(labels).every(([k, v]) => f.metric[k] === v)),
    sum = (labels: Record<string, string>): number =>
      matching(labels).reduce((total, f) => total + Number(f.value[1]), 0),
    unknown = sum({ finding: 'requests', outcome: 'unknown' }),
    gaps = Math.ceil(sum({ finding: 'gaps' })),
    out: string[] = [];
  if (unknown)
    out.push(
      `${fmt(unknown / sum({ finding: 'requests' }), 'ratio')} of requests have an unknown outcome, and are excluded from the error rate. Usually an HTTP/2 connection predates capture, which hides its statuses until the client reconnects.`,
    );
  for (const [finding, label] of [
    ['from', 'client'],
    ['to', 'server'],
  ] as const)
    for (const [reason, why] of REASONS) {
      const peers = matching({ finding, reason }).map((f) => f.metric[label]),
        more = peers.length > PEERS_SHOWN ? ` and ${peers.length - PEERS_SHOWN} more` : '';
      if (peers.length)
        out.push(
          `Requests ${finding} ${peers.slice(0, PEERS_SHOWN).join(', ')}${more} are missing: ${why}`,
        );
    }
  if (gaps)
    out.push(
      `Requests may be missing: dropped events left ${plural(gaps, 'gap')} in connections. Raise capture.ring_bytes.`,
    );
  return out;
}
