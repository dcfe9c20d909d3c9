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
  /** Where it stands in the rail; groups are divided by hairlines, `low` is at the bottom. */
  group: 'top' | 'look' | 'low';
  /** The page that links to this one. This page then has no entry in the rail, which highlights that page instead. */
  parent?: string;
  keys?: string;
  /** Range when the URL names none. Pages without `range` show no time picker. */
  range?: RangeSpec;
  /** How often it asks again while live, in ms; 0 for pages that stand still. */
  refreshMs: number;
  /** In the bottom bar of narrow screens. */
  tab?: boolean;
  /** There are addresses below the path (`/dash/<id>`); the server answers them with the same file. Written before `path`. */
  deep?: boolean;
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
    help: 'guide/investigate#find-your-way-around',
    filters: /./,
    title: 'Home',
    icon: 'home',
    group: 'top',
    keys: 'g h',
    range: { from: 'now-5m', to: 'now' },
    refreshMs: 1000,
    tab: true,
    path: '/',
  },
  {
    id: 'search',
    help: 'guide/investigate#find-your-way-around',
    title: 'Search',
    icon: 'search',
    group: 'top',
    range: HOUR,
    refreshMs: 0,
    path: '/search',
  },
  {
    id: 'metrics',
    help: 'guide/investigate#chart-a-metric',
    filters: /./,
    title: 'Metrics',
    icon: 'metrics',
    group: 'look',
    keys: 'g m',
    range: HOUR,
    refreshMs: 10_000,
    tab: true,
    path: '/metrics',
  },
  {
    id: 'logs',
    help: 'guide/investigate#search-logs',
    listsRecords: true,
    filters: /./,
    title: 'Logs',
    icon: 'logs',
    group: 'look',
    keys: 'g l',
    range: HOUR,
    refreshMs: 10_000,
    path: '/logs',
  },
  {
    id: 'traces',
    help: 'guide/investigate#search-traces',
    listsRecords: true,
    filters: /^\/traces$/,
    title: 'Traces',
    icon: 'traces',
    group: 'look',
    keys: 'g t',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/traces',
  },
  {
    id: 'services',
    help: 'guide/investigate#find-the-failing-service',
    filters: /^\/services$/,
    filterBy: ['service'],
    title: 'Services',
    icon: 'services',
    group: 'look',
    keys: 'g s',
    range: { from: 'now-15m', to: 'now' },
    refreshMs: 10_000,
    deep: true,
    path: '/services',
  },
  {
    id: 'calls',
    help: 'guide/investigate#find-exceptions-and-slow-queries',
    filters: /./,
    filterBy: ['service'],
    title: 'Dependencies',
    icon: 'db',
    group: 'look',
    keys: 'g q',
    range: HOUR,
    refreshMs: 10_000,
    path: '/calls',
  },
  {
    id: 'hosts',
    help: 'guide/hosts',
    filters: /./,
    title: 'Hosts',
    icon: 'hosts',
    group: 'look',
    keys: 'g o',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/hosts',
  },
  {
    id: 'agents',
    help: 'guide/hosts#add-a-host',
    title: 'Agents',
    icon: 'hosts',
    group: 'look',
    parent: 'hosts',
    keys: 'g f',
    refreshMs: 5000,
    path: '/agents',
  },
  {
    id: 'uptime',
    help: 'guide/hosts#check-a-website',
    title: 'Uptime',
    icon: 'uptime',
    group: 'look',
    keys: 'g p',
    range: { from: 'now-1d', to: 'now' },
    refreshMs: 5000,
    path: '/uptime',
  },
  {
    id: 'alarms',
    help: 'guide/notifications',
    filters: /^\/alarms(\/(?!definitions|notifications|new)[^/]*)?$/,
    title: 'Alarms',
    icon: 'alarms',
    group: 'look',
    keys: 'g a',
    range: { from: 'now-1d', to: 'now' },
    refreshMs: 5000,
    tab: true,
    deep: true,
    path: '/alarms',
  },
  {
    id: 'dash',
    help: 'guide/investigate#build-a-dashboard',
    filters: /^\/dash\/./,
    title: 'Dashboards',
    icon: 'dash',
    group: 'look',
    keys: 'g d',
    range: HOUR,
    refreshMs: 10_000,
    deep: true,
    path: '/dash',
  },
  {
    id: 'live',
    help: 'guide/instrument#capture-traffic-with-ebpf',
    title: 'Live',
    icon: 'live',
    group: 'look',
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
    group: 'look',
    parent: 'live',
    keys: 'g j',
    refreshMs: 5000,
    deep: true,
    path: '/schedules',
  },
  {
    id: 'targets',
    help: 'guide/hosts#scrape-an-exporter',
    filters: /./,
    title: 'Targets',
    icon: 'link',
    group: 'look',
    keys: 'g e',
    refreshMs: 5000,
    path: '/targets',
  },
  {
    id: 'queue',
    help: 'guide/instrument#use-the-kafka-compatible-queue',
    title: 'Queue',
    icon: 'queue',
    group: 'look',
    keys: 'g k',
    range: HOUR,
    refreshMs: 2000,
    deep: true,
    path: '/queue',
  },
  {
    id: 'rules',
    help: 'guide/notifications#use-prometheus-rule-files',
    filters: /./,
    title: 'Rules',
    icon: 'code',
    group: 'look',
    keys: 'g r',
    refreshMs: 5000,
    path: '/rules',
  },
  {
    id: 'cardinality',
    help: 'guide/operate#control-cardinality',
    title: 'Cardinality',
    icon: 'filter',
    group: 'low',
    keys: 'g c',
    refreshMs: 5000,
    path: '/cardinality',
  },
  {
    id: 'add',
    help: 'guide/instrument',
    title: 'Add data',
    icon: 'add',
    group: 'low',
    keys: 'g n',
    refreshMs: 1000,
    path: '/add',
  },
  {
    id: 'status',
    help: 'guide/operate#check-health',
    title: 'Status',
    icon: 'status',
    group: 'low',
    keys: 'g u',
    refreshMs: 2000,
    path: '/status',
  },
  {
    id: 'nodes',
    help: 'guide/scale#create-a-cluster',
    title: 'Nodes',
    icon: 'nodes',
    group: 'low',
    keys: 'g w',
    refreshMs: 2000,
    path: '/nodes',
  },
  {
    id: 'settings',
    help: 'guide/team',
    title: 'Settings',
    icon: 'settings',
    group: 'low',
    keys: 'g ,',
    refreshMs: 0,
    path: '/settings',
  },
] as const satisfies readonly Page[];

export type PageId = (typeof TABLE)[number]['id'];
export const PAGES: readonly (Page & { id: PageId })[] = TABLE;

export const pageOf = (path: string): (typeof PAGES)[number] | undefined => {
  const first = '/' + (path.split('/')[1] ?? '');
  return PAGES.find((p) => p.path === first);
};
