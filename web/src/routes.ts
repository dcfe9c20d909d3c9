// The route table: one row is one page. The rail, the palette, the keys, build.mjs (`path:`) and the server's
// manifest all read it. A path's first segment is the page; the rest is its own. `pages.ts` says where its code is.
import type { RangeSpec } from './lib/timespec.ts';

export interface Page {
  id: string;
  path: string;
  title: string;
  icon: string;
  /** The section of the manual that the help link opens: a path in docs/ without `.md`, and an optional anchor. */
  help: string;
  /** How it follows the environment selector, if it does. A page with forms updates, because remounting discards input. */
  environment?: 'remounts' | 'updates';
  /** The paths of such a page that are the same in every environment. */
  withoutEnvironment?: RegExp;
  keys?: string;
  /** Default query parameters of links to the page. */
  linkParams?: Record<string, string>;
  /** Range when the URL names none. Pages without `range` show no time picker. */
  range?: RangeSpec;
  /** How often it asks again while live, in ms; 0 for pages that stand still. */
  refreshMs: number;
  /** In the bottom bar of narrow screens. */
  tab?: boolean;
  /** There are addresses below the path (`/dash/<id>`); the server answers them with the same file. Written before `path`. */
  deep?: boolean;
  /** Another program's path for the same things. The page converts the addresses below it. */
  alias?: string;
  /** The paths on which the filters of the search bar act; without it they only wait there for the next page. */
  filters?: RegExp;
  /** The labels that things on the page have, when they are few: filters by others wait. */
  filterBy?: readonly string[];
  /** It lists logs or traces, so its time range may extend into the future. */
  listsRecords?: boolean;
}

const HOUR: RangeSpec = { from: 'now-1h', to: 'now' };

const TABLE = [
  {
    id: 'home',
    environment: 'remounts',
    help: 'guide/investigate#find-your-way-around',
    filters: /./,
    title: 'Home',
    icon: 'home',
    keys: 'g h',
    range: { from: 'now-5m', to: 'now' },
    refreshMs: 1000,
    tab: true,
    path: '/',
  },
  {
    id: 'search',
    environment: 'updates',
    help: 'guide/investigate#find-your-way-around',
    title: 'Search',
    icon: 'search',
    range: HOUR,
    refreshMs: 0,
    path: '/search',
  },
  {
    id: 'metrics',
    environment: 'remounts',
    help: 'guide/investigate#chart-a-metric',
    filters: /./,
    title: 'Metrics',
    icon: 'metrics',
    keys: 'g m',
    range: HOUR,
    refreshMs: 10_000,
    tab: true,
    path: '/metrics',
  },
  {
    id: 'logs',
    environment: 'remounts',
    help: 'guide/investigate#search-logs',
    listsRecords: true,
    filters: /./,
    title: 'Logs',
    icon: 'logs',
    keys: 'g l',
    range: HOUR,
    refreshMs: 10_000,
    path: '/logs',
  },
  {
    id: 'traces',
    environment: 'remounts',
    help: 'guide/investigate#search-traces',
    listsRecords: true,
    filters: /^\/traces$/,
    title: 'Traces',
    icon: 'traces',
    keys: 'g t',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/traces',
  },
  {
    id: 'services',
    environment: 'remounts',
    help: 'guide/investigate#find-the-failing-service',
    filters: /^\/services$/,
    filterBy: ['service'],
    title: 'Services',
    icon: 'services',
    keys: 'g s',
    range: { from: 'now-15m', to: 'now' },
    refreshMs: 10_000,
    deep: true,
    path: '/services',
  },
  {
    id: 'errors',
    environment: 'remounts',
    help: 'guide/investigate#find-exceptions-and-slow-queries',
    filters: /./,
    filterBy: ['service'],
    title: 'Errors',
    icon: 'alert',
    range: HOUR,
    refreshMs: 10_000,
    path: '/errors',
  },
  {
    id: 'slos',
    environment: 'remounts',
    help: 'reference/slos',
    title: 'SLOs',
    icon: 'check',
    refreshMs: 0,
    path: '/slos',
  },
  {
    id: 'dependencies',
    environment: 'remounts',
    help: 'guide/investigate#open-a-service-or-host',
    title: 'Dependencies',
    icon: 'db',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/dependencies',
  },
  {
    id: 'calls',
    environment: 'remounts',
    help: 'guide/investigate#find-exceptions-and-slow-queries',
    filters: /./,
    filterBy: ['service'],
    title: 'Outbound calls',
    icon: 'db',
    keys: 'g q',
    range: HOUR,
    refreshMs: 10_000,
    linkParams: { kind: 'databases' },
    path: '/calls',
  },
  {
    id: 'hosts',
    environment: 'remounts',
    help: 'guide/hosts',
    filters: /./,
    title: 'Hosts',
    icon: 'hosts',
    keys: 'g o',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/hosts',
  },
  {
    id: 'kubernetes',
    environment: 'remounts',
    help: 'reference/kubernetes',
    title: 'Kubernetes',
    icon: 'layers',
    range: HOUR,
    refreshMs: 10_000,
    path: '/kubernetes',
  },
  {
    id: 'containers',
    environment: 'remounts',
    help: 'guide/investigate#open-a-service-or-host',
    title: 'Containers',
    icon: 'deploy',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/containers',
  },
  {
    id: 'pods',
    environment: 'remounts',
    help: 'guide/investigate#open-a-service-or-host',
    title: 'Pods',
    icon: 'deploy',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/pods',
  },
  {
    id: 'workloads',
    environment: 'remounts',
    help: 'guide/investigate#open-a-service-or-host',
    title: 'Workloads',
    icon: 'nodes',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/workloads',
  },
  {
    id: 'agents',
    help: 'guide/hosts#add-a-host',
    title: 'Agents',
    icon: 'hosts',
    keys: 'g f',
    refreshMs: 5000,
    path: '/agents',
  },
  {
    id: 'uptime',
    help: 'guide/hosts#check-a-website',
    title: 'Uptime',
    icon: 'uptime',
    keys: 'g p',
    range: { from: 'now-1d', to: 'now' },
    refreshMs: 5000,
    path: '/uptime',
  },
  {
    id: 'alarms',
    environment: 'updates',
    withoutEnvironment: /^\/alarms\/(definitions|notifications|new)/,
    help: 'guide/notifications',
    filters: /^\/alarms(\/(?!definitions|notifications|new)[^/]*)?$/,
    title: 'Alarms',
    icon: 'alarms',
    keys: 'g a',
    range: { from: 'now-1d', to: 'now' },
    refreshMs: 5000,
    tab: true,
    deep: true,
    path: '/alarms',
  },
  {
    id: 'incidents',
    environment: 'remounts',
    withoutEnvironment: /^\/incidents\/./,
    help: 'guide/causes#follow-an-incident',
    title: 'Incidents',
    icon: 'alarms',
    refreshMs: 5000,
    deep: true,
    path: '/incidents',
  },
  {
    id: 'causes',
    environment: 'remounts',
    help: 'guide/causes#analyze-any-time-range',
    title: 'What changed?',
    icon: 'search',
    range: { from: 'now-15m', to: 'now' },
    refreshMs: 0,
    path: '/causes',
  },
  {
    id: 'dash',
    environment: 'updates',
    withoutEnvironment: /^\/dash\/?$/,
    help: 'guide/investigate#build-a-dashboard',
    filters: /^\/dash\/./,
    title: 'Dashboards',
    icon: 'dash',
    keys: 'g d',
    range: HOUR,
    refreshMs: 10_000,
    alias: '/d',
    deep: true,
    path: '/dash',
  },
  {
    id: 'live',
    environment: 'updates',
    help: 'guide/instrument#capture-traffic-with-ebpf',
    title: 'Live',
    icon: 'live',
    keys: 'g v',
    range: { from: 'now-5m', to: 'now' },
    refreshMs: 5000,
    deep: true,
    path: '/live',
  },
  {
    id: 'schedules',
    help: 'reference/pxl-schedules',
    title: 'Schedules',
    icon: 'clock',
    keys: 'g j',
    refreshMs: 5000,
    deep: true,
    path: '/schedules',
  },
  {
    id: 'targets',
    environment: 'remounts',
    help: 'guide/hosts#scrape-an-exporter',
    filters: /./,
    title: 'Targets',
    icon: 'link',
    keys: 'g e',
    refreshMs: 5000,
    path: '/targets',
  },
  {
    id: 'queue',
    help: 'guide/instrument#use-the-kafka-compatible-queue',
    title: 'Queue',
    icon: 'queue',
    keys: 'g k',
    range: HOUR,
    refreshMs: 2000,
    deep: true,
    path: '/queue',
  },
  {
    id: 'rules',
    environment: 'remounts',
    help: 'guide/notifications#use-prometheus-rule-files',
    filters: /./,
    title: 'Rules',
    icon: 'code',
    keys: 'g r',
    refreshMs: 5000,
    path: '/rules',
  },
  {
    id: 'cardinality',
    help: 'guide/operate#control-cardinality',
    title: 'Cardinality',
    icon: 'filter',
    keys: 'g c',
    refreshMs: 5000,
    path: '/cardinality',
  },
  {
    id: 'add',
    help: 'guide/instrument',
    title: 'Add data',
    icon: 'add',
    keys: 'g n',
    refreshMs: 1000,
    path: '/add',
  },
  {
    id: 'status',
    help: 'guide/operate#check-health',
    title: 'Status',
    icon: 'status',
    keys: 'g u',
    refreshMs: 2000,
    path: '/status',
  },
  {
    id: 'nodes',
    help: 'guide/scale#create-a-cluster',
    title: 'Nodes',
    icon: 'nodes',
    keys: 'g w',
    refreshMs: 2000,
    path: '/nodes',
  },
  {
    id: 'settings',
    help: 'guide/team',
    title: 'Settings',
    icon: 'settings',
    keys: 'g ,',
    refreshMs: 0,
    path: '/settings',
  },
] as const satisfies readonly Page[];

export type PageId = (typeof TABLE)[number]['id'];
export const PAGES: readonly (Page & { id: PageId })[] = TABLE;

export const pageOf = (path: string): (typeof PAGES)[number] | undefined => {
  const first = '/' + (path.split('/')[1] ?? '');
  return PAGES.find((p) => p.path === first || p.alias === first);
};

export const pageById = (id: PageId): (typeof PAGES)[number] => PAGES.find((p) => p.id === id)!;

/** An entry of the sidebar. */
export interface Section {
  /** Defaults to the title of the first page. */
  title?: string;
  group: 'monitor' | 'explore' | 'server';
  /** The entry opens the first page. Several pages appear as tabs. */
  pages: readonly PageId[];
  /** Pages without a tab, which the section's pages link to. */
  linked?: readonly PageId[];
}
/** Search and Add data are in the top bar. */
export const SECTIONS: readonly Section[] = [
  { group: 'monitor', pages: ['home'] },
  {
    group: 'monitor',
    pages: ['services', 'errors', 'slos', 'dependencies', 'calls', 'uptime', 'live'],
    linked: ['schedules'],
  },
  {
    group: 'monitor',
    title: 'Infrastructure',
    pages: ['hosts', 'kubernetes', 'workloads', 'pods', 'containers', 'agents', 'targets'],
  },
  { group: 'monitor', pages: ['alarms'], linked: ['incidents', 'causes', 'rules'] },
  { group: 'explore', pages: ['metrics'] },
  { group: 'explore', pages: ['logs'] },
  { group: 'explore', pages: ['traces'] },
  { group: 'explore', pages: ['dash'] },
  { group: 'server', pages: ['status', 'nodes', 'queue', 'cardinality'] },
  { group: 'server', pages: ['settings'] },
];
export const sectionOf = (id: PageId | undefined): Section | undefined =>
  id && SECTIONS.find((s) => s.pages.includes(id) || s.linked?.includes(id));
export const sectionTitle = (s: Section): string => s.title ?? pageById(s.pages[0]!).title;
