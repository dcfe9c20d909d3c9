// One run of Datadog's own tracer for Node: node datadog.mjs <0.4|0.5> <address>
// Makes a trace of three spans and prints its id; what goes wrong on the way stands on stderr.
const [protocolVersion, address] = process.argv.slice(2);
// the tracer reads some options from the environment alone
Object.assign(process.env, {
  DD_TRACE_AGENT_PROTOCOL_VERSION: protocolVersion,
  DD_TRACE_128_BIT_TRACEID_GENERATION_ENABLED: 'true',
});
const { default: datadog } = await import('dd-trace');

let errors = 0;
const report = (message) => {
  errors += 1;
  console.error(message);
};
const tracer = datadog.init({
  url: `http://${address}`,
  service: 'shop',
  env: 'test',
  version: '1.2',
  plugins: false,
  startupLogs: false,
  flushInterval: 100,
  logger: { debug() {}, info() {}, warn: report, error: report },
});

const root = tracer.startSpan('web.request', {
  tags: { 'resource.name': 'GET /cart', 'span.type': 'web', 'span.kind': 'server' },
});
const query = tracer.startSpan('sqlite.query', {
  childOf: root,
  tags: {
    'resource.name': 'SELECT * FROM carts WHERE id = 7',
    'span.type': 'sql',
    'span.kind': 'client',
    'db.type': 'sqlite',
    rows: 7,
    share: 0.5,
    error: new RangeError('no such table'),
  },
});
query.addEvent('retry', { attempt: 2 });
query.finish();
const render = tracer.startSpan('render', { childOf: root });
render.addLink({ context: query.context(), attributes: { why: 'it' } });
render.finish();
root.finish();

console.log(root.context().toTraceId(true));
// it sends when the program ends; an answer that it cannot use is an error
process.on('exit', () => {
  process.exitCode = errors > 0 ? 1 : 0;
});
