// One service of a shop: node shop.mjs <service> <version> <data directory>
// frontend calls checkout, which calls Redis and payments. Version 2.0.0 of payments has a bug.
import { appendFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { json } from 'node:stream/consumers';
import { trace } from '@opentelemetry/api';

// The instrumentation hooks into require.
const require = createRequire(import.meta.url),
  http = require('node:http'),
  [service, version, directory] = process.argv.slice(2),
  PORTS = { frontend: 8001, checkout: 8002, payments: 8003 },
  FRAUD_CHECK_CPU_US = 4000,
  redis = service === 'checkout' && new (require('ioredis'))(6379, '127.0.0.1');

async function call(host, order) {
  const response = await new Promise((resolve, reject) =>
    http
      .request({ host, port: PORTS[host], method: 'POST', path: '/orders', agent: false }, resolve)
      .on('error', reject)
      .end(JSON.stringify(order)),
  );
  return response.resume().statusCode === 200 ? 200 : 502;
}

/** Takes the same CPU time on every machine. */
function checkForFraud() {
  const began = process.cpuUsage();
  for (let used = 0; used < FRAUD_CHECK_CPU_US;) {
    const { user, system } = process.cpuUsage(began);
    used = user + system;
  }
}

const handlers = {
  frontend: (order) => call('checkout', order),
  checkout: async (order) => call('payments', { ...order, id: await redis.incr('orders') }),
  payments(order) {
    checkForFraud();
    const discount = version === '2.0.0' ? order.coupon.amount : (order.coupon?.amount ?? 0);
    appendFileSync(`${directory}/ledger`, `${order.id} ${order.price - discount}`.padEnd(1024));
    return 200;
  },
};

http
  .createServer(async (request, response) => {
    try {
      response.statusCode = await handlers[service](await json(request));
    } catch (error) {
      trace.getActiveSpan().recordException(error);
      response.statusCode = 500;
    }
    response.end();
  })
  .listen(PORTS[service], service, () => console.log('listening'));
