// The link to the page that an alarm's `page` annotation names.
import { pageOf } from '../../routes.ts';
import { href } from '../../state/url.ts';

export function RelatedPage({ to }: { to: string }) {
  const [path = '', query] = to.split('?'),
    page = /^\/\w/.test(path) && pageOf(path);
  return page ? (
    <a class="link small" href={href(path, Object.fromEntries(new URLSearchParams(query)))}>
      Open {page.title}
    </a>
  ) : null;
}
