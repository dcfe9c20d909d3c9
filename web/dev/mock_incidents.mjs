// Root-cause analyses of the development server, and one incident that contains all firing alarms.
const MINUTE_S = 60;

export function mockIncidents(o, hostile, firingAlarms) {
  const service = (name) => ({
    kind: 'service',
    name,
    namespace: '',
    environment: '',
    display_name: name,
    path: `/services/${encodeURIComponent(name)}`,
  });
  const causes = [
    ['payment', 0.86, 'payment fails 3.1% of requests since version 2.4.0 was deployed'],
    ['checkout', 0.2, 'checkout spends 48 ms per request in its own code, up from 31 ms'],
  ].map(([name, confidence, summary], i) => ({
    entity: service(hostile(name, i)),
    confidence,
    summary: hostile(summary, i),
    evidence: [
      {
        summary: hostile('Affected requests', i),
        language: 'traceql',
        query: '{}',
        path: hostile('/traces', i),
      },
    ],
  }));
  const report = (end = Date.now() / 1000) => ({
    start: end - 5 * MINUTE_S,
    end,
    baseline_start: end - 25 * MINUTE_S,
    baseline_end: end - 5 * MINUTE_S,
    causes: o.empty ? [] : causes,
    not_examined: [{ signal: 'logs', reason: hostile('No logs in this time range', 2) }],
  });
  const incidentOf = (alarms) => ({
    id: 'i1',
    title: hostile('Payment failures', 3),
    status: 'open',
    severity: 'CRITICAL',
    started_ms: alarms[0].since_ms,
    resolved_ms: null,
    alarms_total: alarms.length,
    alarms_firing: alarms.length,
    firing_alarm_ids: alarms.map((a) => a.id),
    entities: causes.map((cause) => cause.entity),
    entities_total: causes.length,
    cause: causes[0],
    report: report(),
    alarms: alarms.map(({ id, name, severity, since_ms, reason }) => ({
      id,
      name,
      severity,
      summary: reason,
      entity: null,
      fired_ms: since_ms,
      resolved_ms: null,
      relation: '',
    })),
    timeline: alarms.map((a) => ({
      at_ms: a.since_ms,
      kind: 'fired',
      text: `${a.name} fired`,
      path: `/alarms/${a.id}`,
    })),
  });

  /** Undefined for the paths of other APIs. */
  return (path) => {
    if (path === '/api/v1/insights') return report();
    const [collection, id, part] = path.replace('/api/v1/belfry/', '').split('/');
    if (collection !== 'incidents' && part !== 'insights') return undefined;
    const firing = firingAlarms(),
      incidents = firing.length ? [incidentOf(firing)] : [];
    if (collection === 'incidents')
      return id ? incidents[0] : { incidents, total: incidents.length, open: incidents.length };
    const fired_ms = firing.find((a) => a.id === id)?.since_ms;
    if (!fired_ms) return { status: 'none', analyses: [], incident: null };
    const analysis = {
      at_ms: fired_ms,
      fired_ms,
      cause: causes[0],
      report: report(fired_ms / 1000),
    };
    return { status: 'ready', analyses: [analysis], incident: incidents[0] };
  };
}
