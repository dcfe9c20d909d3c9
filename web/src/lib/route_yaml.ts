// Writes the `route` section of a routing configuration, and leaves the rest of its text unchanged. Pure.

/** Keys that the form does not show pass through. */
export interface Route {
  receiver?: string;
  matchers?: string | string[];
  group_by?: string[];
  group_wait?: string;
  group_interval?: string;
  repeat_interval?: string;
  continue?: boolean;
  routes?: Route[];
  [other: string]: unknown;
}

const scalar = (v: unknown): string =>
  typeof v === 'string' &&
  /^([a-z_][\w-]*|(\d+[a-z]+)+)$/i.test(v) &&
  !/^(null|true|false|yes|no|on|off|y|n)$/i.test(v)
    ? v
    : typeof v === 'string' && /^[ -~]*$/.test(v)
      ? `'${v.replaceAll("'", "''")}'`
      : JSON.stringify(v);
const inline = (v: unknown): string =>
  Array.isArray(v)
    ? `[${v.map(inline).join(', ')}]`
    : v && typeof v === 'object'
      ? `{${Object.entries(v)
          .map(([k, x]) => `${scalar(k)}: ${inline(x)}`)
          .join(', ')}}`
      : scalar(v);

function routeLines({ routes, ...fields }: Route): string[] {
  const lines = Object.entries(fields).flatMap(([k, v]) =>
    v === undefined ? [] : [`${scalar(k)}: ${inline(v)}`],
  );
  if (routes?.length)
    lines.push(
      'routes:',
      ...routes.flatMap((r) => routeLines(r).map((l, i) => (i ? '    ' : '  - ') + l)),
    );
  return lines.length ? lines : ['{}'];
}

/** From `route:` to the last indented line before the next top-level key. */
const SECTION = /(?<=^\uFEFF?)route *:.*(?:(?:\r?\n(?:#.*)?)*\r?\n[ \t].*)*/m;
const withoutStrings = (line: string): string =>
  line.replace(/"(\\.|[^"\\])*"|(?<!\w)'[^']*'/g, (s) => '_'.repeat(s.length));

/** False for JSON, and for anchors, which other sections may refer to. */
export function canReplaceRoute(yaml: string, hasRoute: boolean): boolean {
  const section = SECTION.exec(yaml)?.[0];
  if (section === undefined) return !hasRoute && !/^\s*\{/.test(yaml);
  return !section.split('\n').some((l) => /^[^#]*[\s[{,]&\w/.test(withoutStrings(l)));
}

/** The section's comments move above it. */
export function replaceRoute(yaml: string, route: Route): string {
  const written = ['route:', ...routeLines(route).map((l) => `  ${l}`)];
  if (!SECTION.test(yaml)) return `${yaml.trimEnd()}\n${written.join('\n')}\n`.trimStart();
  return yaml.replace(SECTION, (section) => {
    const comments = section.split(/\r?\n/).flatMap((line) => {
      const at = withoutStrings(line).search(/(^|\s)#/);
      return at < 0 ? [] : [line.slice(at).trim()];
    });
    return [...comments, ...written].join('\n');
  });
}
