// The development server's answers about logs: lines of a made-up shop. It understands the queries that words make.
import { HOSTILE, long } from './mock_data.mjs';
import { shopLines } from './shop_logs.mjs';

const HOUR_MS = 3_600_000;
const ns = (ms) => `${Math.round(ms)}000000`;

function linesOf(o) {
  if (o.empty) return [];
  const toMs = Date.now(),
    shop = shopLines({ fromMs: toMs - HOUR_MS, toMs });
  if (o.long)
    return shop.map((x) => ({
      ...x,
      text: long(x.text),
      stream: { service_name: long(x.stream.service_name), host_name: 'tower-1' },
    }));
  if (!o.hostile) return shop;
  return shop.map((x, i) => {
    const odd = HOSTILE[i % HOSTILE.length] || 'x';
    return {
      ...x,
      text: `${odd} \u001b[31m${x.text} \u202e${odd}`,
      stream: { service_name: odd, host_name: odd },
      sent: { ...x.sent, note: odd },
    };
  });
}

/** The parts of LogQL that words become. */
function testOf(query) {
  const tests = [];
  for (const [, op, quoted] of query.matchAll(/([|!]~) ("(?:\\.|[^"])*")/g)) {
    const wanted = new RegExp(JSON.parse(quoted).replace('(?i)', ''), 'i');
    tests.push((x) => wanted.test(x.text) === (op === '|~'));
  }
  for (const [, name, op, quoted] of query.matchAll(/(\w+)(=~|!~|!=|=)("(?:\\.|[^"])*")/g)) {
    if (name === '__error__') continue;
    if (name === '__any__') {
      const wanted = new RegExp(JSON.parse(quoted).replace('(?is)', ''), 'is');
      tests.push(
        (x) => wanted.test([x.text, ...Object.values(x.sent)].join(' ')) === (op === '=~'),
      );
      continue;
    }
    const value = JSON.parse(quoted),
      same = op.includes('~') ? (v) => new RegExp(`^(?:${value})$`).test(v) : (v) => v === value;
    tests.push((x) => same({ ...x.stream, ...x.sent }[name] ?? '') === !op.startsWith('!'));
  }
  return (x) => tests.every((t) => t(x));
}

/** `ask(path, params)`: the answer below /loki/api/v1/, or null. */
export function mockLogs(o) {
  const lines = linesOf(o);
  return (path, p) => {
    const success = (data) => ({ status: 'success', data }),
      query = p.get('query') ?? '',
      fits = testOf(query),
      from = Number(p.get('start') ?? 0) / 1e6,
      to = Number(p.get('end') ?? Infinity) / 1e6,
      found = lines.filter((x) => fits(x) && x.ms >= from && x.ms < to);
    if (path === 'labels') return success(o.empty ? [] : ['host_name', 'service_name']);
    if (path === 'index/stats') return { entries: found.length, bytes: found.length * 80 };
    if (path === 'detected_fields')
      return {
        fields: o.empty
          ? []
          : [
              { label: 'order', type: 'string', cardinality: 99, parsers: ['json'] },
              { label: 'trace_id', type: 'string', cardinality: 99, parsers: null },
            ],
        limit: 500,
      };
    if (path === 'query') {
      const field = /by \((\w+)\)/.exec(query)?.[1],
        counts = new Map();
      for (const x of lines.filter(fits)) {
        const v = { ...x.stream, ...x.sent }[field];
        if (v) counts.set(v, (counts.get(v) ?? 0) + 1);
      }
      return success({
        resultType: 'vector',
        result: [...counts]
          .sort((a, b) => b[1] - a[1])
          .slice(0, 10)
          .map(([v, n]) => ({ metric: { [field]: v }, value: [to / 1000, String(n)] })),
      });
    }
    if (path === 'patterns')
      return {
        ...success(
          found.slice(0, 5).map((x, i) => ({
            pattern: x.text.replace(/\S*\d\S*/g, '<_>'),
            level: x.sent.detected_level,
            samples: [[x.ms / 1000, 40 - i]],
          })),
        ),
        complete_from_ms: from,
      };
    if (path !== 'query_range') return null;
    if (!query.startsWith('{')) {
      const stepMs = Number(p.get('step')) * 1000,
        levels = new Map();
      for (const x of lines.filter(fits)) {
        const i = Math.ceil((x.ms - from) / stepMs);
        if (i < 0 || from + i * stepMs > to) continue;
        const counts = levels.get(x.sent.detected_level) ?? new Map();
        levels.set(x.sent.detected_level, counts.set(i, (counts.get(i) ?? 0) + 1));
      }
      return success({
        resultType: 'matrix',
        result: [...levels].map(([detected_level, counts]) => ({
          metric: { detected_level },
          values: [...counts]
            .sort((a, b) => a[0] - b[0])
            .map(([i, n]) => [(from + i * stepMs) / 1000, String(n)]),
        })),
      });
    }
    if (p.get('direction') === 'forward') found.reverse();
    return success({
      resultType: 'streams',
      result: found.slice(0, Number(p.get('limit') ?? 100)).map((x) => ({
        stream: x.stream,
        values: [[ns(x.ms), x.text, { structuredMetadata: x.sent }]],
      })),
      stats: { summary: { totalBytesProcessed: 41e6, execTime: 0.012 } },
    });
  };
}
