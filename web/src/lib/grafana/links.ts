// Converts Grafana's dashboard, panel and data links. Pure.
import { CELL_REFERENCE, FIELD_REFERENCE } from '../dash/display.ts';
import { openLinks, type Link } from '../dash/looks.ts';
import { dismiss } from './audit.ts';
import { list, objects, str, type Json, type Notes } from './report.ts';

/** Belfry's links keep the time range and tenant by themselves. */
const IMPLIED = /^$|^(orgId|refresh)=|^(from|to)=\$|__url_time_range/;

/** An imported dashboard's ID is its Grafana UID. */
function dashboardUrl(link: Json, n: Notes): string | null {
  const [, uid, query = ''] =
    /^(?:\.?\/)?d\/([\w-]+)[^?]*(?:\?(.*))?$/.exec(str(link['url'])) ?? [];
  if (!uid) return null;
  const params = query
    .replace(/\$\{(\w+):queryparam\}/g, (_, name) => `var-${name}=\${${name}}`)
    .split('&')
    .filter((p) => !IMPLIED.test(p));
  if (link['includeVars'] === true) params.unshift('$__all_variables');
  for (const param of params)
    if (!/^var-|__all_variables/.test(param))
      n.change(`the link parameter ${param.slice(0, 40)} has no effect`);
  return `/dash/${uid}${params.length ? '?' : ''}${params.join('&')}`;
}

export function linksOf(given: unknown, n: Notes): Link[] {
  dismiss(given);
  return objects(given).flatMap((link) => {
    const title = str(link['title']),
      original = str(link['url']),
      tag = list(link['tags']).map(str).find(Boolean);
    if (link['type'] === 'dashboards' || (!original && tag))
      return {
        title: title || tag || 'Dashboards',
        url: `/dash${tag ? '?tag=' + encodeURIComponent(tag) : ''}`,
      };
    const url = /^https?:\/\//i.test(original) ? original : (dashboardUrl(link, n) ?? ''),
      sample = url.replace(FIELD_REFERENCE, 'x').replace(CELL_REFERENCE, 'x');
    if (
      openLinks([{ title, url: sample }]).length &&
      !/\$\{?__(?!(from|to|all_variables)\b(?!:))/.test(sample)
    )
      return { title, url };
    n.change(
      `the link “${(title || original).slice(0, 60)}” works only in Grafana and was skipped`,
    );
    return [];
  });
}
