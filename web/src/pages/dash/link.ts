// The attributes of dashboard, panel and cell links.
import { linkTo, type Link } from '../../lib/dash/looks.ts';
import type { Values } from '../../lib/dash/vars.ts';
import { range } from '../../state/time.ts';
import { BASE, href } from '../../state/url.ts';

/** Links within Belfry keep the time range. A URL that is neither a path nor HTTP gets no `href`. */
export function anchor(
  link: Link,
  values: Values,
): { href?: string; target?: string; rel?: string } {
  const url = linkTo(link.url, values, range.peek());
  if (/^https?:\/\//i.test(url)) return { href: url, target: '_blank', rel: 'noreferrer' };
  const [, path, query] = /^(\/(?:\w[^?]*)?)(?:\?(.*))?$/.exec(url) ?? [];
  if (!path) return {};
  // Data source variables do not exist in Belfry, so their references remain unsubstituted.
  const params = [...new URLSearchParams(query)].filter(
    ([, value]) => !/^\$\{?(?!__)\w+\}?$/.test(value),
  );
  return {
    href: href(
      path.startsWith(`${BASE}/`) ? path.slice(BASE.length) : path,
      Object.fromEntries(params),
    ),
  };
}
