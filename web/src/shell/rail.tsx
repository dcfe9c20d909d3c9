import { needLogin } from '../api/http.ts';
import { canSignIn, session } from '../api/session.ts';
import { Ico, Mark } from '../parts/icon.tsx';
import { pageById, PAGES, sectionOf, SECTIONS, sectionTitle, type Section } from '../routes.ts';
import { railNarrow, railShort } from '../state/theme.ts';
import { entityInUrl } from '../state/entity_links.ts';
import { LinkTabs } from '../parts/link_tabs.tsx';
import { href, page } from '../state/url.ts';
import { frame } from '../state/live.ts';
import { floating } from '../state/floating.ts';

function Item({ section }: { section: Section }) {
  const p = pageById(section.pages[0]!),
    title = sectionTitle(section),
    ringing = p.id === 'alarms' ? frame.value.data?.alarms_ringing : null;
  return (
    <a
      class="nav"
      href={href(p.path)}
      aria-current={
        page.value?.id === p.id ? 'page' : sectionOf(page.value?.id) === section || undefined
      }
      title={railShort.value ? title : undefined}
    >
      <Ico n={p.icon} />
      <span class="word">{title}</span>
      {ringing ? (
        <span class="badge alarm" aria-label={`${ringing} firing`}>
          {ringing}
        </span>
      ) : null}
    </a>
  );
}

/** Where nobody has signed in and somebody could. */
const SignIn = () =>
  canSignIn(session.value) && !needLogin.value ? (
    <button
      type="button"
      class="nav"
      aria-haspopup="dialog"
      title={railShort.value ? 'Sign in' : undefined}
      onClick={() => {
        floating.value = 'login';
      }}
    >
      <Ico n="user" />
      <span class="word">Sign in</span>
    </button>
  ) : null;

export function Rail() {
  const group = (g: Section['group']) =>
    SECTIONS.filter((s) => s.group === g).map((s) => <Item key={s.pages[0]} section={s} />);
  return (
    <nav class="rail" aria-label="Main">
      <div class="brand-row">
        <a class="brand" href={href('/')}>
          <Mark />
          <span class="word">Belfry</span>
        </a>
        <button
          type="button"
          class="ctl sm ghost icon narrower"
          aria-pressed={railNarrow.value}
          aria-label="Collapse sidebar"
          title="Collapse or expand the sidebar ([)"
          onClick={() => {
            railNarrow.value = !railNarrow.value;
          }}
        >
          <Ico n={railNarrow.value ? 'right' : 'left'} s />
        </button>
      </div>
      {group('monitor')}
      <div class="gap" />
      {group('explore')}
      <div class="fill" />
      {group('server')}
      <SignIn />
    </nav>
  );
}

/** The page of an entity has its own tabs instead. */
export function SectionTabs() {
  const section = sectionOf(page.value?.id);
  if (!section || section.pages.length < 2 || entityInUrl() || needLogin.value) return null;
  return (
    <LinkTabs
      class="section-tabs"
      label={`${sectionTitle(section)} pages`}
      current={page.value!.id}
      tabs={section.pages
        .map(pageById)
        .map(({ id, title, path }) => ({ id, title, href: href(path) }))}
    />
  );
}

export const TabBar = () => (
  <nav class="tabbar" aria-label="Main, compact">
    {PAGES.filter((p) => p.tab).map((p) => (
      <a key={p.id} href={href(p.path)} aria-current={page.value?.id === p.id ? 'page' : undefined}>
        <Ico n={p.icon} />
        {p.title}
        {p.id === 'alarms' && frame.value.data?.alarms_ringing ? (
          <span class="badge alarm" aria-label={`${frame.value.data.alarms_ringing} firing`}>
            {frame.value.data.alarms_ringing}
          </span>
        ) : null}
      </a>
    ))}
    <button
      type="button"
      onClick={() => {
        floating.value = 'palette';
      }}
    >
      <Ico n="search" />
      Search
    </button>
    <button
      type="button"
      aria-haspopup="dialog"
      onClick={() => {
        floating.value = 'more';
      }}
    >
      <Ico n="menu" />
      More
    </button>
  </nav>
);
