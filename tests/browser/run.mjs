// Journeys through the pages in Debian's Chromium: node tests/browser/run.mjs [parts of names]
//   BELFRY=build/release/belfry   starts that binary on an empty directory (BELFRY_ARGS adds arguments)
//   BASE_URL=... LOGIN_URL=...    uses a running server
//   neither                       uses web/dev/mock.mjs
// Journeys marked `mock` always use the development server: they need answers no healthy server gives.
import { launch } from './browser.mjs';
import { startServer } from './server.mjs';
import { Skipped } from './tools.mjs';
import { journeys as main } from './journeys.mjs';
import { journeys as alarms } from './alarms.mjs';
import { journeys as authOff } from './auth_off.mjs';
import { journeys as calls } from './calls.mjs';
import { journeys as captureService } from './capture_service.mjs';
import { journeys as causes } from './causes.mjs';
import { journeys as chain } from './chain.mjs';
import { journeys as chartActions } from './chart_actions.mjs';
import { journeys as charts } from './charts.mjs';
import { journeys as dashboardEdits } from './dashboard_edits.mjs';
import { journeys as dashboards } from './dashboards.mjs';
import { journeys as entities } from './entities.mjs';
import { journeys as kubernetes } from './kubernetes.mjs';
import { journeys as fleet } from './fleet.mjs';
import { journeys as forms } from './forms.mjs';
import { journeys as grafana } from './grafana.mjs';
import { journeys as guide } from './guide.mjs';
import { journeys as live } from './live.mjs';
import { journeys as logSearch } from './log_search.mjs';
import { journeys as machine } from './machine.mjs';
import { journeys as manual } from './manual.mjs';
import { journeys as alarmForms } from './alarm_forms.mjs';
import { journeys as paging } from './paging.mjs';
import { journeys as profiles } from './profiles.mjs';
import { journeys as logs } from './logs.mjs';
import { journeys as queue } from './queue.mjs';
import { journeys as nodes } from './nodes.mjs';
import { journeys as sdkApp } from './sdk_app.mjs';
import { journeys as services } from './services.mjs';
import { journeys as slos } from './slos.mjs';
import { journeys as slowSearch } from './slow_search.mjs';
import { journeys as states } from './states.mjs';
import { journeys as resources } from './resources.mjs';
import { journeys as targets } from './targets.mjs';
import { journeys as team } from './team.mjs';
import { journeys as traceTools } from './trace_tools.mjs';
import { journeys as longRanges } from './long_ranges.mjs';
import { journeys as traceTotal } from './trace_total.mjs';
import { journeys as traces } from './traces.mjs';

const only = process.argv.slice(2);
const all = [
  ...main,
  ...alarms,
  ...authOff,
  ...calls,
  ...chain,
  ...chartActions,
  ...charts,
  ...dashboards,
  ...dashboardEdits,
  ...logs,
  ...queue,
  ...nodes,
  ...services,
  ...slos,
  ...states,
  ...targets,
  ...resources,
  ...team,
  ...traces,
  ...traceTools,
  ...traceTotal,
  ...longRanges,
  ...logSearch,
  ...slowSearch,
  ...alarmForms,
  ...paging,
  ...sdkApp,
  ...manual,
  ...guide,
  ...live,
  ...profiles,
  ...fleet,
  ...machine,
  ...entities,
  ...captureService,
  ...kubernetes,
  ...causes,
  ...grafana,
  ...forms,
].filter((j) => !only.length || only.some((part) => j.name.includes(part)));
const browser = await launch();
const skipped = [];
let server,
  failed = 0,
  passed = 0;
async function printOpenPages(contexts) {
  for (const page of contexts.flatMap((context) => context.pages())) {
    const shown = await page
      .locator('main')
      .innerText({ timeout: 2000 })
      .catch(() => '');
    console.log(`      open page ${page.url()}: ${shown.replace(/\s+/g, ' ').slice(0, 300)}`);
  }
}
async function runInOrder(journeys) {
  for (const j of journeys) {
    const began = Date.now(),
      contexts = [];
    const newContext = async (options) => {
      const context = await browser.newContext(options);
      contexts.push(context);
      return context;
    };
    try {
      await j.run({ browser: { newContext }, server });
      passed++;
      console.log(`ok    ${j.name} (${Date.now() - began} ms)`);
    } catch (e) {
      if (e instanceof Skipped) skipped.push(`${j.name}: ${e.message}`);
      else {
        failed++;
        const stack = String(e.stack ?? e).split('\n');
        console.log([`FAIL  ${j.name}`, ...stack.slice(0, 14)].join('\n      '));
        await printOpenPages(contexts);
      }
    }
    // A page that stays open keeps polling and slows every later journey.
    await Promise.all(contexts.map((context) => context.close()));
  }
}
try {
  const real = all.filter((j) => !j.mock);
  if (real.length) server = await startServer();
  // Journeys on the real server share its state and keep their order. Those with a mock of their own run beside them.
  const lanes = process.env.TEST_JOBS === '1' ? [all] : [real, all.filter((j) => j.mock)];
  await Promise.all(lanes.map(runInOrder));
} catch (e) {
  failed++;
  console.log('FAIL ', e.message);
}
await browser.close();
await server?.stop();
for (const line of skipped) console.log(`SKIP  ${line}`);
console.log(
  `${passed} passed, ${failed} failed${skipped.length ? `, ${skipped.length} skipped` : ''}`,
);
process.exit(failed ? 1 : 0);
