import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canReplaceRoute, replaceRoute } from '../../src/lib/route_yaml.ts';

test('the form rewrites only the route, and keeps its comments and unknown keys', () => {
  const before = 'global: {resolve_timeout: 5m}\r\n',
    after = '\r\n\r\n# pagers\r\nreceivers:\r\n- name: "a #1"\r\n',
    route = 'route:\r\n  receiver: "a #1" # on call\r\n\r\n# teams\r\n  routes: []';
  assert.equal(
    replaceRoute(before + route + after, {
      receiver: 'no',
      routes: [{ matchers: ['team="o\'$&"'], match_re: { env: 'a|b' }, continue: true }, {}],
    }),
    `${before}# on call
# teams
route:
  receiver: 'no'
  routes:
    - matchers: ['team="o''$&"']
      match_re: {env: 'a|b'}
      continue: true
    - {}${after}`,
  );
  assert.equal(replaceRoute('', { receiver: 'ops' }), 'route:\n  receiver: ops\n');
});

test('JSON and anchors are left to the YAML editor', () => {
  assert.ok(!canReplaceRoute('{"route": {"receiver": "a"}}', true));
  assert.ok(!canReplaceRoute('route:\n  receiver: &ops a\n', true));
  assert.ok(canReplaceRoute('route: {receiver: "R &D"}', true));
  assert.ok(canReplaceRoute('', false));
});
