// The development server's answers about traces: the shop's, of the last hour. It understands the queries that chips make.
import { tracesById } from './otlp_traces.mjs';
import { shopTraces } from './shop_traces.mjs';

const COUNT = 240,
  HOUR_MS = 3_600_000,
  ROWS_PER_DECADE = 8;
const UNIT_MS = { us: 0.001, ms: 1, s: 1000, m: 60_000 };

/** `{ a = "x" && duration > 5ms }` as a test of a span; what is beyond that finds everything. */
function testOf(q) {
  const tests = [];
  for (const [, field, op, quoted, bare] of (q ?? '').matchAll(
    /([\w.]+) (=~|!=|>=|<=|=|>|<) (?:"((?:\\.|[^"])*)"|([\w.-]+))/g,
  )) {
    const length = /^([\d.]+)(us|ms|s|m)$/.exec(bare ?? ''),
      want = length ? Number(length[1]) * UNIT_MS[length[2]] : (quoted ?? bare);
    tests.push((s, t) => {
      const v =
        {
          name: s.name,
          status: s.status,
          kind: s.kind,
          duration: s.duration_ms,
          traceDuration: t.duration_ms,
          rootName: t.name,
          rootServiceName: t.service,
          'resource.service.name': s.service,
        }[field] ?? s.attributes.find(([k]) => field.endsWith(k))?.[1];
      if (op === '=~') return new RegExp(`^(?:${want})$`).test(v);
      if (op === '!=') return String(v) !== String(want);
      if (op === '=') return String(v) === String(want);
      return op[0] === '>' ? v >= Number(want) : v <= Number(want);
    });
  }
  return (s, t) => tests.every((f) => f(s, t));
}

/** What the server says about traces that differ, without its arithmetic: the names of their spans. */
function difference(traces, chosen) {
  const by = new Map(),
    selected = traces.filter(chosen).length;
  for (const t of traces)
    for (const name of new Set(t.spans.map((s) => s.name))) {
      const v = by.get(name) ?? { value: name, selected: 0, others: 0 };
      v[chosen(t) ? 'selected' : 'others']++;
      by.set(name, v);
    }
  const others = traces.length - selected,
    share = (v) => Math.abs(v.selected / (selected || 1) - v.others / (others || 1)),
    values = [...by.values()].sort((a, b) => share(b) - share(a)).slice(0, 6);
  return {
    of: 'traces',
    complete_from_ms: 0,
    selected,
    others,
    fields: values.length
      ? [
          {
            field: 'name',
            difference: share(values[0]),
            selected,
            others,
            values_count: by.size,
            values,
          },
        ]
      : [],
    operations: [],
  };
}

/** The calls of all traces as one tree; every span waits for all of its own. */
function merged(traces) {
  const calls = [],
    places = new Map();
  for (const t of traces) {
    const nodeOf = new Map();
    for (const s of [...t.spans].sort((a, b) => a.start_ms - b.start_ms)) {
      const parent = nodeOf.get(s.parent) ?? -1,
        key = `${parent} ${s.service} ${s.name}`;
      if (!places.has(key)) {
        places.set(key, calls.length);
        calls.push({ parent, service: s.service, name: s.name, count: 0, errors: 0, self_ms: 0 });
      }
      const c = calls[places.get(key)];
      nodeOf.set(s.id, places.get(key));
      c.count++;
      c.errors += Number(s.status === 'error');
      c.self_ms += s.duration_ms / 10;
      c.critical_ms = c.self_ms;
      c.longest_ms = Math.max(c.longest_ms ?? 0, s.duration_ms);
      c.trace = t.id;
      c.span = s.id;
    }
  }
  return { traces: traces.length, complete_from_ms: 0, left_out: 0, calls };
}

export function mockTraces(o, hostile) {
  const now = Date.now(),
    all = new Map();
  const keep = (bodies) => {
    for (const t of tracesById(bodies)) {
      const ms = (s) => Number(BigInt(s.start_ns) / 1000n) / 1000;
      const spans = t.spans.map((s) => ({
        ...s,
        service: t.resources[s.resource].service,
        start_ms: ms(s),
        duration_ms: s.duration_ns / 1e6,
      }));
      const start = Math.min(...spans.map((s) => s.start_ms)),
        root = spans.find((s) => !s.parent) ?? spans[0];
      all.set(t.id, {
        data: t,
        spans,
        id: t.id,
        service: root.service,
        name: root.name,
        start_ms: start,
        duration_ms: Math.max(...spans.map((s) => s.start_ms + s.duration_ms)) - start,
        errors: spans.filter((s) => s.status === 'error').length,
      });
    }
  };
  if (!o.empty) keep(shopTraces({ count: COUNT, fromMs: now - HOUR_MS, toMs: now }));
  if (o.hostile || o.long)
    for (const [i, t] of [...all.values()].entries()) {
      t.name = hostile(t.name, i);
      t.service = hostile(t.service, i + 1);
      t.data.resources.forEach((r, k) => {
        r.service = hostile(r.service, i + k);
      });
      t.spans.forEach((s, k) => {
        s.name = t.data.spans[k].name = hostile(s.name, k);
        s.service = hostile(s.service, i + k);
        t.data.spans[k].attributes = s.attributes.map(([key, v], n) => [
          hostile(key, n + k),
          hostile(v, n),
        ]);
      });
    }
  const count = (names) => {
    const by = new Map();
    for (const n of names) by.set(n, (by.get(n) ?? 0) + 1);
    return [...by].map(([name, spans]) => ({ name, spans })).sort((a, b) => b.spans - a.spans);
  };
  const servicesOf = (t) =>
    count(t.spans.map((s) => s.service)).map((c) => {
      const mine = t.spans.filter((s) => s.service === c.name),
        from = Math.min(...mine.map((s) => s.start_ms));
      return {
        ...c,
        errors: mine.filter((s) => s.status === 'error').length,
        after_ms: from - t.start_ms,
        lasted_ms: Math.max(...mine.map((s) => s.start_ms + s.duration_ms)) - from,
      };
    });

  /** What a GET below /api/v1/belfry/traces answers; undefined: there is no such trace. */
  return (path, p) => {
    const from = Number(p.get('start') ?? 0) * 1000,
      to = Number(p.get('end') ?? 1e12) * 1000,
      limit = Number(p.get('limit') ?? 20),
      fits = testOf(p.get('q')),
      inTime = [...all.values()]
        .filter((t) => t.start_ms >= from && t.start_ms <= to)
        .sort((a, b) => b.start_ms - a.start_ms),
      found = inTime.filter((t) => t.spans.some((s) => fits(s, t))),
      spans = found.flatMap((t) => t.spans.filter((s) => fits(s, t)).map((s) => [s, t])),
      rank = { duration: 'duration_ms', errors: 'errors' }[p.get('sort')];
    if (path === '') {
      const rows = found.map((t) => ({
        id: t.id,
        service: t.service,
        name: t.name,
        start_ms: t.start_ms,
        duration_ms: t.duration_ms,
        spans: t.spans.length,
        errors: t.errors,
        services: servicesOf(t),
        matched: [],
        matched_spans: t.spans.filter((s) => fits(s, t)).length,
      }));
      if (p.get('sort') === 'spans') rows.sort((a, b) => b.spans - a.spans);
      else if (rank) rows.sort((a, b) => b[rank] - a[rank]);
      return { traces: rows.slice(0, limit), more: rows.length > limit };
    }
    if (path === '/spans') {
      if (rank) spans.sort((a, b) => b[0].duration_ms - a[0].duration_ms);
      return {
        spans: spans.slice(0, limit).map(([s, t]) => ({
          trace: t.id,
          root_service: t.service,
          root_name: t.name,
          kind: s.kind,
          status: s.status,
          id: s.id,
          service: s.service,
          name: s.name,
          start_ms: s.start_ms,
          duration_ms: s.duration_ms,
          attributes: s.attributes.slice(0, 2),
        })),
        more: spans.length > limit,
      };
    }
    if (path === '/overview') {
      const columns = Number(p.get('columns') ?? 120),
        column = (to - from + 1) / columns,
        cells = new Map(),
        list =
          p.get('of') === 'spans'
            ? spans.map(([s, t]) => ({ ...s, errors: Number(s.status === 'error'), id: t.id }))
            : found;
      for (const x of list) {
        const at = Math.min(columns - 1, Math.max(0, Math.floor((x.start_ms - from) / column))),
          row = Math.floor(Math.log10(Math.max(1, x.duration_ms * 1000)) * ROWS_PER_DECADE),
          c = cells.get(at + ' ' + row) ?? [at, row, 0, 0, x.id];
        c[2]++;
        c[3] += Number(x.errors > 0);
        cells.set(at + ' ' + row, c);
      }
      return {
        from_ms: from,
        column_ms: column,
        rows_per_decade: ROWS_PER_DECADE,
        complete_from_ms: from,
        count: list.length,
        errors: list.filter((x) => x.errors > 0).length,
        cells: [...cells.values()],
      };
    }
    const seen = inTime.flatMap((t) => t.spans);
    if (path === '/counts') {
      const key = /by\((.*)\)$/.exec(p.get('q'))?.[1] ?? '',
        values = seen.flatMap((s) =>
          key === 'resource.service.name'
            ? s.service
            : key === 'name'
              ? s.name
              : s.attributes.filter(([k]) => key.endsWith(k)).map(([, v]) => String(v)),
        );
      return {
        series: count(values).map((c) => ({
          labels: [{ key, value: { stringValue: c.name } }],
          value: c.spans,
        })),
      };
    }
    if (path === '/services') return { services: count(seen.map((s) => s.service)) };
    if (path === '/operations')
      return {
        operations: count(seen.filter((s) => s.service === p.get('service')).map((s) => s.name)),
      };
    if (path === '/attributes')
      return { attributes: count(seen.flatMap((s) => s.attributes.map(([k]) => k))) };
    const values = /^\/attributes\/([^/]+)\/values$/.exec(path);
    if (values) {
      const key = decodeURIComponent(values[1]);
      return {
        values: count(
          seen.flatMap((s) => s.attributes.filter(([k]) => k === key).map(([, v]) => String(v))),
        ),
      };
    }
    if (path === '/difference')
      return difference(found, (t) => t.spans.some((s) => testOf(p.get('selection'))(s, t)));
    if (path === '/calls') return merged(found);
    const [id, what] = path.slice(1).split('/').map(decodeURIComponent),
      t = all.get(id);
    if (what === 'events' && t) {
      const events = t.spans.flatMap((s) =>
        s.events.map((e) => ({ ...e, span: s.id, service: s.service, operation: s.name })),
      );
      return { count: events.length, events };
    }
    return what ? undefined : t?.data;
  };
}
