// `web` calls `payments`, whose version 2.1.0 is slow, fails a third of its requests and logs a new error.
import { randomBytes } from 'node:crypto';
import { attributes } from './entity_data.mjs';

export const DEPLOYED_S = 180;
const HISTORY_S = 1500,
  SAMPLE_S = 15,
  SERVER = 2,
  CLIENT = 3,
  ERROR = 2;

const resource = (service, version) => ({
  attributes: attributes({
    'service.name': service,
    'service.version': version,
    'deployment.environment.name': 'production',
    'host.name': `${service}-1`,
  }),
});

function request(nowMs, agoS) {
  const deployed = agoS < DEPLOYED_S,
    failed = deployed && agoS % 3 === 0,
    traceId = randomBytes(16).toString('hex'),
    startMs = nowMs - agoS * 1000,
    tookMs = 40 + (Math.abs(agoS * 7) % 31) + (deployed ? 300 : 0),
    span = (name, kind, parent, marginMs) => ({
      traceId,
      spanId: randomBytes(8).toString('hex'),
      parentSpanId: parent?.spanId,
      name,
      kind,
      startTimeUnixNano: `${startMs - marginMs}000000`,
      endTimeUnixNano: `${startMs + tookMs + marginMs}000000`,
      ...(failed && { status: { code: ERROR } }),
    }),
    root = span('POST /checkout', SERVER, null, 3),
    call = span('POST', CLIENT, root, 1),
    payments = resource('payments', deployed ? '2.1.0' : '2.0.3'),
    line = {
      timeUnixNano: `${startMs}000000`,
      severityText: failed ? 'ERROR' : 'INFO',
      body: {
        stringValue: failed
          ? `connection pool "cards" exhausted after ${tookMs} ms`
          : `charged order ${HISTORY_S - agoS}`,
      },
    };
  return {
    spans: [
      { resource: resource('web', '5.2.0'), scopeSpans: [{ spans: [root, call] }] },
      { resource: payments, scopeSpans: [{ spans: [span('POST /charge', SERVER, call, 0)] }] },
    ],
    logs: { resource: payments, scopeLogs: [{ logRecords: [line] }] },
  };
}

/** The new version also uses ten times as much CPU. */
function cpuSamples(nowMs) {
  let text = '',
    seconds = 0;
  for (let agoS = HISTORY_S; agoS >= 0; agoS -= SAMPLE_S) {
    seconds += SAMPLE_S * (agoS < DEPLOYED_S ? 0.9 : 0.09);
    text += `process_cpu_seconds_total{service="payments",environment="production"} ${seconds} ${nowMs - agoS * 1000}\n`;
  }
  return text;
}

/** Sends the history up to `nowMs`. Returns a function that sends the requests since its last call. */
export async function sendBadDeployment(post, nowMs) {
  let agoS = HISTORY_S;
  const catchUp = async () => {
    const requests = [];
    while (nowMs - agoS * 1000 < Date.now()) requests.push(request(nowMs, agoS--));
    await post('/v1/traces', { resourceSpans: requests.flatMap((r) => r.spans) });
    await post('/v1/logs', { resourceLogs: requests.map((r) => r.logs) });
  };
  await catchUp();
  await post('/api/v1/import/prometheus', cpuSamples(nowMs));
  return catchUp;
}
