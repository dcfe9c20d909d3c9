// long file: generated from src/api/schema by `make api-types`. Do not edit.

export type Agent = {
  id: string;
  name: string;
  site: string;
  version: string;
  /** Empty or absent before version 0.2.0. */
  commit?: string;
  /** It captures traffic and runs its share of PxL scripts. */
  scripts: boolean;
  /** It runs the uptime monitors that are assigned to it. */
  monitors: boolean;
  state: "healthy" | "silent" | "unknown";
  outdated: boolean;
  address: string;
  registered_ms: number;
  /** 0 until this server has received a heartbeat. */
  started_ms: number;
  heartbeat_age_ms: number;
  backlog_records: number;
  backlog_age_ms: number;
  /** Positive if the agent's clock is ahead. Older agents do not report it. */
  clock_skew_ms?: number;
  /** Samples, log lines and spans. Returns to 0 after five minutes without a rejection. */
  rejected_items?: number;
  /** Why its data is missing or wrong. `state` covers only its heartbeats. A leader of an older release omits it. */
  issues?: {
    kind: "duplicate_name" | "clock_skew" | "delivery" | "status" | "rejected_data";
    message: string;
  }[];
  /** The message of the first issue. */
  problem: string;
  probes: {
    name: string;
    active: boolean;
    reason: string;
  }[];
  asid?: number;
};

export type AgentRegistry = {
  server_version: string;
  agents: Agent[];
};

export type Alarm = {
  id: string;
  source: string;
  definition_id: string;
  name: string;
  description: string;
  severity: Severity;
  labels: Names;
  annotations: Names;
  state: AlarmState;
  reason: string;
  value: number | null;
  unit?: string | null;
  since_ms: number;
  created_ms: number;
  updated_ms: number;
  actions_enabled: boolean;
  lifecycle_state: string;
  link: string;
  /** Its condition holds, but its `for` period lasts until `until_ms`. */
  pending?: {
    since_ms: number;
    until_ms: number;
  } | null;
  acknowledged: null | {
    by: string;
    reason: string;
    at_ms: number;
    until_ms: number | null;
  };
  muted_until_ms: number | null;
  silenced_by: string[];
  /** What fails, in words; empty unless it is firing. */
  summary?: string;
  /** What it is about: the first of `entities`. */
  entity?: AlarmEntity | null;
  entities?: AlarmEntity[];
  /** The alarm that reports its cause, and so keeps it pending. */
  covered_by?: {
    id: string;
    name: string;
    entity: AlarmEntity | null;
    entities: AlarmEntity[];
  } | null;
};

export type AlarmAnalysis = {
  at_ms: number;
  /** When the alarm began to fire that time; 0 while it is pending. */
  fired_ms: number;
  /** The cause that notifications repeat: it is confident, and related to the alarm's entity. */
  cause: InsightCause | null;
  report: Insights;
};

/** One condition in words. `join` is what stands before it; the first has none. */
export type AlarmCondition = {
  function: string;
  metric: string;
  dimensions: Names;
  op: string;
  threshold: number;
  period_s: number;
  times: number;
  deterministic: boolean;
  join?: "and" | "or" | null;
};

export type AlarmCounts = {
  OK: number;
  ALARM: number;
  UNDETERMINED: number;
};

export type AlarmDefinition = {
  id: string;
  name: string;
  description: string;
  language: AlarmLanguage;
  expression: string;
  severity: Severity;
  match_by: string[];
  alarm_actions: string[];
  ok_actions: string[];
  undetermined_actions: string[];
  actions_enabled: boolean;
  interval_ms: number;
  for_ms: number;
  keep_firing_for_ms: number;
  no_data: NoData;
  labels: Names;
  annotations: Names;
  ready_made: boolean;
  created_ms: number;
  updated_ms: number;
  alarms: AlarmCounts;
  parts: AlarmCondition[] | null;
  /** Why the last evaluation failed. */
  last_error?: string;
  /** A key of `alarm-indicators`. The language and the expression are then derived. */
  indicator?: string;
  /** An empty field matches any value. */
  entity?: {
    name: string;
    namespace: string;
    environment: string;
  };
  threshold?: number;
  /** The indicator's condition in words. */
  condition?: string;
};

export type AlarmDefinitionDraft = {
  name: string;
  description: string;
  language: AlarmLanguage;
  expression: string;
  severity: Severity;
  match_by: string[];
  alarm_actions: string[];
  ok_actions: string[];
  undetermined_actions: string[];
  actions_enabled: boolean;
  interval_ms: number;
  for_ms: number;
  keep_firing_for_ms: number;
  no_data: NoData;
  labels: Names;
  annotations: Names;
  /** A key of `alarm-indicators`. The language and the expression are then derived. */
  indicator?: string;
  /** An empty field matches any value. */
  entity?: {
    name: string;
    namespace: string;
    environment: string;
  };
  threshold?: number;
};

export type AlarmDetail = {
  alarm: Alarm;
  definition: AlarmDefinition | null;
  metrics: {
    name: string;
    dimensions: Names;
  }[];
  sub_alarms: unknown[];
  chart: {
    query: string;
    threshold: number | null;
    op: string;
    language?: "promql" | "traceql" | "logql";
  } | null;
  words: string;
  siblings: {
    total: number;
    ringing: number;
  };
  notified: AlarmNotification[];
  metrics_total?: number;
};

export type AlarmEntity = {
  type: "service" | "dependency" | "host" | "container" | "pod" | "workload";
  name: string;
  namespace: string;
  environment: string;
};

export type AlarmHistoryEntry = {
  number: number;
  at_ms: number;
  kind: string;
  old: AlarmState | null;
  new: AlarmState | null;
  reason: string;
  /** Of a transition to ALARM. */
  summary?: string;
  by: string;
  value: number | null;
  notified: AlarmNotification[];
};

export type AlarmIndicator = {
  key: string;
  entity_type: "service" | "host";
  title: string;
  /** With `none`, the threshold is fixed. */
  unit: string;
  op: string;
  threshold: number;
  for_ms: number;
  no_data: NoData;
  /** Every service has an alarm on it. */
  built_in: boolean;
};

export type AlarmInsights = {
  /** `queued`: the first analysis is not ready. `none`: the alarm has not fired within the retention. */
  status: "ready" | "queued" | "failed" | "disabled" | "none";
  /** Why there is no analysis. */
  error?: string;
  /** Newest first, including those of earlier times that it fired. */
  analyses: AlarmAnalysis[];
  /** The incident of the last time that it fired. */
  incident: Incident | null;
};

/** `promql` is TraceQL, too: the text tells. */
export type AlarmLanguage = "monasca" | "promql" | "logql";

export type AlarmList = {
  version: number;
  counts: AlarmCounts;
  total: number;
  alarms: Alarm[];
  pending?: number;
};

export type AlarmNotification = {
  method: string;
  type: string;
  at_ms: number;
  status: "sent" | "failed" | "pending" | "silenced";
  detail?: string;
};

/** [from_ms, to_ms, state, reason] */
export type AlarmSegment = [number, number, AlarmState, string];

export type AlarmState = "OK" | "ALARM" | "UNDETERMINED";

export type AlarmStrips = {
  from_ms: number;
  to_ms: number;
  watch: AlarmSegment[];
  strips: { [key: string]: AlarmSegment[] };
  cut?: string[];
};

/** The alarm definition that a monitor owns. It has the monitor's ID and name. */
export type AnomalyAlarm = {
  severity?: Severity;
};

export type AnomalyDetector = {
  type: string;
  hint: string;
  forecasts: boolean;
  parameters: {
    name: string;
    default: unknown;
    hint: string;
  }[];
};

export type AnomalyMonitor = {
  id?: string;
  name: string;
  query: string;
  /** `promql` includes TraceQL. */
  language?: "promql" | "logql";
  sensitivity?: "low" | "medium" | "high";
  tail?: "two" | "right" | "left";
  /** For notifications: seconds, bytes, bytes/s, ratio, percent or a suffix. Default: inferred. */
  unit?: string;
  alarm?: AnomalyAlarm | null;
  /** IDs of receivers, notified when the alarm fires and resolves. Routes apply as well. */
  receivers?: string[];
  /** Read-only: the expression of an alarm on this monitor. It needs no pending period. */
  condition?: string;
  detector?: string;
  status?: AnomalyStatus | null;
  [key: string]: unknown;
};

export type AnomalySeries = {
  labels: Names;
  detector: string;
  cycle: number;
  errors?: { [key: string]: number | null };
  /** What the default detector still lacks history for. With `range`, it cannot fire yet. */
  learning?: "range" | "daily" | "weekly" | null;
} & {
  at_ms: number;
  level: string;
  value: number | null;
  expected: number | null;
  lower: number | null;
  upper: number | null;
  score: number | null;
  seconds_until: number | null;
};

export type AnomalyStatus = {
  health: "unknown" | "ok" | "err";
  last_error: string;
  series_count: number;
  weak: number;
  strong: number;
  soonest_s: number | null;
  /** Series with too little history to be evaluated. */
  warming_up?: number;
  /** The evaluation interval in use. */
  step_ms?: number;
  /** Why it works with less history, or with an older model. */
  training_error?: string;
  duration_s?: number;
  evaluated_ms?: number;
  missed?: number;
  series?: AnomalySeries[];
};

export type ApiKey = {
  id: string;
  name: string;
  scope: KeyScope;
  permissions?: string[];
  created_ms?: number;
  expires_ms?: number | null;
  last_used_ms?: number | null;
  tenant?: string;
  created_by?: string;
};

export type ApplyRequest = {
  resources: {
    file?: string;
    resource: Resource;
  }[];
  set?: string;
  dry_run?: boolean;
  prune?: boolean;
  force?: boolean;
  confirm_prune?: boolean;
  /** Files that may be truncated. Pruning a resource that came from one of them is an error. */
  incomplete_files?: string[];
};

export type ApplyResult = {
  written: boolean;
  changes: ResourceChange[];
  warnings: ResourceProblem[];
  errors: ResourceProblem[];
};

export type Attribute = readonly [string, AttributeValue];

export type AttributeValue = string | number | boolean | null | readonly AttributeValue[] | { [key: string]: AttributeValue };

export type AuditCategory = "login" | "change" | "denial" | "capture";

export type AuditEntry = {
  id: string;
  time_ms: number;
  category: AuditCategory;
  user: string;
  via: string;
  address: string;
  /** X-Forwarded-For, unverified. */
  forwarded_for?: string;
  /** The name of the API key whose ID is in `user`. */
  key_name?: string;
  tenants: string[];
  action: string;
  target: string;
  detail?: string;
  changes?: {
    field: string;
    before?: string;
    after?: string;
  }[];
  changes_omitted?: number;
  /** Occurrences since time_ms. */
  count: number;
};

export type AuditPage = {
  entries: AuditEntry[];
  next_cursor?: string;
  retention_ms: number;
  /** This node has entries that it could not write yet. */
  has_unwritten: boolean;
  /** Older denials are deleted, because audit.denials_max was reached. */
  denials_since_ms?: number;
};

export type Backtest = {
  from_ms: number;
  to_ms: number;
  series: number;
  complete: boolean;
  runs: BacktestRun[];
  why?: string | null;
  alarms?: number;
};

export type BacktestRun = {
  threshold: number | null;
  times: number;
  total_ms: number;
  segments: AlarmSegment[];
  rings?: number;
};

export type BandPreview = {
  from_ms: number;
  to_ms: number;
  step_ms: number;
  series_count: number;
  /** How often and how long the alarm would have fired, summed over all series. */
  alarms?: number;
  firing_ms?: number;
  /** Why a part of the training history was skipped. */
  training_error?: string;
  condition?: string;
  unit?: string;
  /** At most 20, those that fired longest first. */
  series: BandSeries[];
};

export type BandSeries = {
  labels: Names;
  detector: string;
  cycle: number;
  anomalies: number;
  times_ms: number[];
  values: (number | null)[];
  expected: (number | null)[];
  lower: (number | null)[];
  upper: (number | null)[];
  levels: string[];
  errors?: { [key: string]: number | null };
  scores?: (number | null)[];
  /** When the alarm would have fired. */
  firing?: {
    from_ms: number;
    to_ms: number;
  }[];
  /** What the default detector still lacks history for. With `range`, it cannot fire yet. */
  learning?: "range" | "daily" | "weekly" | null;
};

export type BrowserSession = {
  id: string;
  user: string;
  created_ms: number;
  last_used_ms: number;
  address: string;
  user_agent: string;
  current: boolean;
};

export type CallStats = {
  calls: number;
  per_s: number;
  /** null without calls. */
  failed_ratio: number | null;
  /** The share of calls whose outcome capture has missed, which `failed_ratio` excludes. */
  unknown_ratio?: number;
  p50_ms: number | null;
  p95_ms: number | null;
  p99_ms: number | null;
  coarse_percentiles?: boolean;
};

export type CaptureStatus = {
  enabled: boolean;
  probes: {
    name: string;
    active: boolean;
    reason: string;
    remedy?: string;
  }[];
  enable_command: string;
  dropped_events: number;
  discarded_exchanges: number;
  events?: number;
  table_bytes?: number;
  table_bytes_max?: number;
  scope?: string[];
  detail?: "metadata" | "values";
};

export type Cardinality = {
  now_ms: number;
  tenant: string;
  series: number;
  metrics_count: number;
  labels_count: number;
  pairs_count: number;
  created: Minutes;
  refused: Minutes;
  refused_total: number;
  limits: {
    key: string;
    value: number;
    used: number;
    user: string;
  }[];
  metrics: MetricGrowth[];
  growing: MetricGrowth[];
  refused_metrics: MetricGrowth[];
  labels: LabelGrowth[];
  growing_labels: LabelGrowth[];
  pairs: {
    name: string;
    value: string;
    series: number;
  }[];
  receivers: ReceiverGrowth[];
  created_examples: SeriesExample[];
  refused_examples: SeriesExample[];
  complete: boolean;
  memory_bytes: number;
};

export type ChangeEvent = {
  id: string;
  time_ms: number;
  kind: EventKind;
  /** "Version 1.5.0 was deployed" */
  title: string;
  /** The title with its time, in the server's time zone. */
  sentence: string;
  description: string;
  url: string;
  version: string;
  /** The ID of the error group, if it is about one. */
  group: string;
  author: string;
  kubernetes?: KubernetesEventDetail;
  /** Its subject, then related entities. Empty if it concerns the whole tenant. */
  entities: EntityRef[];
};

export type ClusterNode = {
  node: number;
  name: string;
  address: string;
  role: "leader" | "follower" | "learner" | "joining";
  answers: boolean;
  version?: string;
  /** Empty or absent before version 0.2.0. */
  commit?: string;
  start_ms?: number;
  disk_free_bytes?: number;
  disk_total_bytes?: number;
  /** Records of the log that it has not taken yet. */
  behind?: number;
  /** From the node that was asked; it has none to itself. */
  link?: {
    open: boolean;
    error: string;
    round_trip_ms: number;
    clock_ahead_ms: number;
  } | null;
  if_lost: string;
  log_end?: number;
  disk_full?: boolean;
  problems?: string[];
};

export type ClusterNodes = {
  /** Null: this server is alone. */
  cluster: string | null;
  self?: number;
  /** 0: nobody leads. */
  leader?: number;
  voters?: number;
  voters_there?: number;
  /** Only in sharded mode. */
  unavailable_shards?: number;
  nodes: ClusterNode[];
  term?: number;
  topics_have_leader?: boolean;
};

export type ConsumerGroup = {
  name: string;
  state: string;
  members: {
    id: string;
    client: string;
    host: string;
  }[];
  positions: GroupOffset[];
  lag: number;
};

export type CreatedInvitation = Invitation & {
  token: string;
  url: string;
};

export type DashboardHead = {
  id: string;
  title: string;
  folder: string;
  tags: string[];
  panels: number;
  version: number;
  created_ms: number;
  created_by: string;
  updated_ms: number;
  updated_by: string;
};

export type DefinitionCheck = {
  valid: boolean;
  error: null | {
    message: string;
    at?: number | null;
  };
  parts: AlarmCondition[] | null;
  matching_series: number;
  /** In sharded mode, the expression is evaluated on merged span metrics. */
  merges_shards?: boolean;
  /** These three derive from an indicator. */
  expression?: string;
  value_query?: string;
  condition?: string;
  alarms: number;
  preview: {
    labels: Names;
    value: number | null;
    state: AlarmState;
  }[];
};

export type Delivery = {
  id: number;
  at_ms: number;
  alarm_id: string;
  alarm_name: string;
  transition_id: string;
  state: AlarmState;
  method_id: string;
  method: string;
  type: string;
  status: "sent" | "failed" | "pending" | "silenced";
  attempts: number;
  next_ms: number | null;
  code: number | null;
  detail: string;
  took_ms: number | null;
};

export type Demo = {
  running: boolean;
  series: number;
  since_ms: number | null;
};

export type Entity = EntityRef & {
  display_name: string;
  /** Its page. */
  path: string;
  /** Of a Kubernetes node or workload, such as `Node` or `Deployment`. */
  kind?: string;
  /** Empty for an entity that labels name but the index does not know. */
  signals: EntitySignal[];
  /** Approximate, and not a health signal. For logs, it is the end of the newest scanned interval with data. */
  last_seen_ms: number;
};

export type EntityDetail = Entity & {
  /** Other names in the data, such as the scrape address of a host. */
  aliases: string[];
  selectors: EntitySelectors;
  relations: {
    relation: "runs_on" | "runs" | "calls" | "called_by";
    entity: Entity;
  }[];
  /** Entities of the same type and name in other namespaces or environments. */
  alternatives: Entity[];
  warnings?: string[];
};

export type EntityList = {
  entities: Entity[];
  /** Before `limit`. */
  total: number;
  warnings?: string[];
};

export type EntityRef = {
  type: EntityType;
  name: string;
  namespace: string;
  /** Only services and dependencies have one. */
  environment: string;
};

export type EntitySelectors = {
  /** PromQL selectors without a metric name, such as `{job="shop/api"}`. Its series are their union. */
  metrics: string[];
  /** Of a service or dependency: the selector for `belfry_service_*`. Otherwise ''. */
  service_metrics: string;
  /** A LogQL log query; pipeline stages can be appended. */
  logs: string;
  /** A TraceQL condition without braces; `&& …` can be appended. */
  traces: string;
  /** Values of `df.ctx` in PxL, for captured requests and profiles. `service` lacks the prefix before its slash. */
  capture: { [key: string]: string };
  /** The labels of its alarms and events, for routes and silences. */
  alarms: { [key: string]: string };
};

export type EntitySignal = "metrics" | "logs" | "traces" | "capture";

export type EntityType = "service" | "dependency" | "host" | "container" | "pod" | "workload";

export type ErrorDetail = ErrorGroup & {
  stacktrace: string;
};

export type ErrorGroup = {
  id: string;
  entity: EntityRef;
  type: string;
  message: string;
  /** The innermost frame of the application: "price (shop)". */
  location: string;
  status: ErrorStatus;
  status_ms: number;
  status_by: string;
  first_seen_ms: number;
  last_seen_ms: number;
  /** When it occurred again after it was resolved, or 0. */
  returned_ms: number;
  /** In the order of their first occurrence. */
  versions: string[];
  /** This and the following fields describe the requested time range. */
  count: number;
  trend: number[];
  trace_id: string;
  span_id: string;
};

export type ErrorList = {
  /** The most frequent first. */
  groups: ErrorGroup[];
  truncated: boolean;
  /** Occurrences that exceeded a limit of groups. */
  ungrouped: number;
};

export type ErrorResponse = {
  status: "error";
  errorType: string;
  error: string;
  code?: string;
  line?: number;
  column?: number;
};

export type ErrorStatus = "unresolved" | "resolved" | "ignored";

export type EventKind = "deployment" | "rollback" | "config" | "custom" | "reboot" | "oom_kill" | "restart" | "exception" | "regression" | "warning" | "kubernetes";

export type EventList = {
  /** Newest first. */
  events: ChangeEvent[];
  /** The few that a notification would mention, in that order. */
  changes: ChangeEvent[];
  truncated: boolean;
};

export type ExportDestination = {
  name: string;
  url: string;
  /** The server never returns header values. */
  header_names: string[];
};

export type FetchStart = {
  from?: "oldest" | "newest";
  offset?: number;
  time_ms?: number;
};

export type FieldShares = Shares & {
  /** As TraceQL writes it: `name`, `.http.route`, `event.exception.type`. */
  field: string;
  /** By how much the shares differ for certain, 0 to 1. */
  difference: number;
  values_count: number;
  values: readonly ValueShares[];
};

/** Something on the server's machine that listens where an exporter usually does. Nobody has asked it yet. */
export type FoundExporter = {
  address: string;
  path: string;
  title: string;
  job: string;
};

export type Frame = {
  version: string;
  /** Absent before version 0.2.0. */
  commit?: string;
  node: string;
  role: string;
  now_ms: number;
  start_ms: number;
  received_per_s: number;
  queue_age_ms: number | null;
  stored_to_ms: number | null;
  tenants: string[];
  alarms_ringing: number | null;
  /** When the newest of them went to ALARM; 0 when none has. */
  newest_alarm_ms?: number;
  demo: boolean;
};

export type GroupOffset = {
  topic: string;
  partition: number;
  offset: number;
  end: number;
  lag: number;
  time_ms: number;
};

export type HostLive = {
  host: string;
  os: string;
  kernel: string;
  cores: number;
  memory_bytes: number;
  boot_ms: number;
  step_ms: number;
  times_ms: number[];
  series: HostSeries[];
  processes?: {
    by_cpu: HostProcess[];
    by_memory: HostProcess[];
  };
};

export type HostProcess = {
  pid: number;
  name: string;
  cpu_ratio: number;
  memory_bytes: number;
};

export type HostSeries = {
  id: string;
  title: string;
  unit: HostUnit;
  values: (number | null)[];
};

export type HostUnit = "ratio" | "bytes" | "bytes_per_s" | "per_s" | "count" | "seconds";

export type Incident = {
  id: string;
  title: string;
  status: "open" | "resolved";
  /** The highest of its alarms. */
  severity: Severity;
  started_ms: number;
  resolved_ms: number | null;
  alarms_total: number;
  alarms_firing: number;
  firing_alarm_ids: string[];
  /** The first ten. */
  entities: InsightEntity[];
  entities_total: number;
  /** Its evidence is listed only in the incident's detail. */
  cause: InsightCause | null;
};

export type IncidentAlarm = {
  id: string;
  name: string;
  summary: string;
  severity: Severity;
  entity: InsightEntity | null;
  fired_ms: number;
  resolved_ms: number | null;
  /** Why it is part of the incident: "checkout calls payments". Empty for the first alarm. */
  relation: string;
};

export type IncidentDetail = Incident & {
  /** In the order in which they fired. */
  alarms: IncidentAlarm[];
  /** Oldest first. */
  timeline: IncidentTimelineEntry[];
  /** The analysis that found `cause`, or else the newest one. */
  report: Insights | null;
};

export type IncidentList = {
  /** Open ones first, then the newest first. */
  incidents: Incident[];
  total: number;
  open: number;
};

export type IncidentTimelineEntry = {
  at_ms: number;
  kind: "fired" | "affected" | "resolved" | "acknowledged" | "event" | "cause";
  text: string;
  /** The page of the alarm or entity; may be empty. */
  path: string;
};

export type IngestionReceiver = {
  id: string;
  title: string;
  listens_on: string;
  records_total: number;
  per_s: number;
  senders: number;
  last_ms: number | null;
  refused_total: number;
  history?: (number | null)[];
  last_refusal: {
    reason: string;
    message: string;
    sample: string;
    ms: number;
  } | null;
};

export type IngestionRejection = {
  receiver: string;
  reason: string;
  total: number;
  last_ms: number | null;
  message: string;
  sample: string;
};

export type InsightCause = {
  entity: InsightEntity;
  /** From 0 to 1. Notifications repeat a cause from 0.5 on. */
  confidence: number;
  /** It has no known connection to the scope. */
  unconnected?: boolean;
  summary: string;
  evidence: InsightEvidence[];
};

export type InsightEntity = {
  kind: EntityType;
  name: string;
  namespace: string;
  environment: string;
  display_name: string;
  /** Its page. */
  path: string;
};

export type InsightEvidence = {
  summary: string;
  language: "promql" | "logql" | "traceql" | "events";
  query: string;
  /** The page that shows it, with its time range. */
  path: string;
};

/** Times are Unix seconds, RFC 3339 or relative, such as `now-15m`. */
export type InsightRequest = {
  /** Default: 15 minutes before `end`. */
  start?: number | string;
  /** Default: now. */
  end?: number | string;
  /** Default: the baseline is four times as long as the incident, from 10 minutes to 6 hours. */
  baseline_start?: number | string;
  /** Default: `start`. Without either baseline time, the windows are aligned to the detected onset. */
  baseline_end?: number | string;
  /** The entity with the symptom: its name, labels such as `service` or `host`, or an `InsightEntity`. */
  scope?: string | { [key: string]: string };
  environment?: string;
};

/** Times are Unix seconds. */
export type Insights = {
  start: number;
  end: number;
  baseline_start: number;
  baseline_end: number;
  scope?: InsightEntity;
  /** The likeliest first. */
  causes: InsightCause[];
  not_examined: {
    signal: "traces" | "logs" | "metrics" | "events";
    reason: string;
  }[];
  warnings?: string[];
};

export type Invitation = {
  id: string;
  tenant: string;
  role: TenantRole;
  note?: string;
  created_by: string;
  expires_ms: number;
};

export type KeyScope = "ingest" | "read" | "admin";

/** `kind`, `namespace` and `name` identify the involved object. */
export type KubernetesEventDetail = {
  severity: "warning" | "normal";
  reason: string;
  kind: string;
  namespace: string;
  name: string;
  count: number;
};

export type LabelCount = {
  name: string;
  values_count: number;
  top: {
    value: string;
    series: number;
  }[];
};

export type LabelGrowth = {
  name: string;
  values: number;
  series: number;
  new_values: Minutes;
  refused: number;
  top: {
    value: string;
    series: number;
  }[];
  newest_values: string[];
};

export type LocationResult = {
  name: string;
  state: MonitorVerdict;
  reason: string;
  checked_ms?: number;
  duration_ms?: number;
  certificate_days?: number;
  certificate_expiry_ms?: number;
};

export type MatchedSpan = {
  id: string;
  service: string;
  name: string;
  start_ms: number;
  duration_ms: number;
  attributes: readonly (readonly [string, AttributeValue])[];
};

export type Matcher = {
  name: string;
  op: "=" | "!=" | "=~" | "!~";
  value: string;
};

/** Spans that were called in the same way, by operations from the root on. */
export type MergedCall = {
  /** Index of the call that made it, which comes before it; -1: none. */
  parent: number;
  service: string;
  name: string;
  count: number;
  errors: number;
  self_ms: number;
  critical_ms: number;
  longest_ms: number;
  /** The longest span. */
  trace: string;
  span: string;
};

export type MethodDraft = {
  name: string;
  type: string;
  address: string;
  period_s: number;
  options: Names;
};

export type MethodType = {
  type: string;
  address_hint: string;
  options: {
    name: string;
    hint: string;
    secret: boolean;
    multiline: boolean;
  }[];
};

export type Metric = {
  name: string;
  type: "counter" | "gauge" | "histogram" | "summary" | "unknown" | string;
  unit: string;
  help: string;
  series: number;
};

export type MetricGrowth = {
  name: string;
  series: number;
  created: Minutes;
  refused: number;
  refused_lately: Minutes;
};

export type Metrics = {
  total_series: number;
  metrics: Metric[];
  truncated?: boolean;
};

/** Counts of the last minutes, the running one last. */
export type Minutes = number[];

export type MonitorResult = {
  time_ms: number;
  result: "success" | "failure";
  reason: string;
  location?: string;
  duration_ms?: number;
};

/** Which optional fields a monitor has depends on its type. */
export type MonitorSettings = {
  name: string;
  type: MonitorType;
  enabled: boolean;
  interval_ms: number;
  target?: string;
  timeout_ms?: number;
  keyword?: string;
  verify_tls?: boolean;
  follow_redirects?: boolean;
  certificate_days?: number;
  locations?: string[];
  retries?: number;
  retry_interval_ms?: number;
  accepted_statuses?: string[];
  /** Header values, the password and the token are masked when read. */
  headers?: { [key: string]: string };
  username?: string;
  password?: string;
  bearer_token?: string;
  grace_ms?: number;
  schedule?: string;
  time_zone?: string;
};

export type MonitorType = "http" | "tcp" | "ping" | "certificate" | "heartbeat";

export type MonitorVerdict = "up" | "down" | "unknown";

export type Names = { [key: string]: string };

export type NewRecord = {
  key?: unknown;
  key_base64?: string;
  value?: unknown;
  value_base64?: string;
  headers?: unknown;
  partition?: number;
  time_ms?: number;
};

export type NoData = "undetermined" | "keep" | "ok" | "alarm";

export type NotificationMethod = {
  id: string;
  name: string;
  type: string;
  address: string;
  period_s: number;
  options: Names;
  created_ms: number;
  updated_ms: number;
  health: ReceiverHealth | null;
  format?: string;
};

export type OffsetCommit = {
  topic: string;
  partition?: number;
  offset: number;
};

export type OpenTransaction = {
  id: string;
  changed_ms: number;
  timeout_ms: number;
  topics: string[];
};

export type Operation = CallStats & {
  name: string;
  kind: string;
  /** Names beyond the limit of trends, together. */
  others: boolean;
};

export type OperationEdge = {
  client: string;
  client_operation: string;
  server: string;
  server_operation: string;
  calls: number;
  errors: number;
  p95_ms: number;
  /** The trace of the slowest call. */
  trace: string;
  p50_ms?: number;
  p99_ms?: number;
};

export type OperationGraph = {
  complete_from_ms: number;
  edges: OperationEdge[];
  more: boolean;
};

export type OperationTimes = {
  service: string;
  name: string;
  /** Self time and calls in the mean of a trace. */
  selected_ms: number;
  others_ms: number;
  selected_calls: number;
  others_calls: number;
  /** The row is the service's network time: client minus server duration. */
  network?: boolean;
};

export type Partition = {
  begin: number;
  end: number;
  /** Behind it stand records of open transactions. */
  committed_end: number;
};

export type PlacedEvent = SpanEvent & {
  span: string;
  service: string;
  operation: string;
};

/** It needs a title or a version. */
export type PostedEvent = {
  title?: string;
  kind?: EventKind;
  version?: string;
  description?: string;
  url?: string;
  time?: string | number;
  /** An idempotency key. */
  id?: string | number;
  service?: string;
  namespace?: string;
  environment?: string;
  dependency?: string;
  host?: string;
  container?: string;
  pod?: string;
  workload?: string;
};

export type ProduceResult = {
  written: {
    partition: number;
    offset: number;
    records: number;
  }[];
};

export type PxlColumn = {
  name: string;
  type: string;
  semantic: string;
};

export type PxlRow = readonly PxlValue[];

export type PxlSchema = {
  tables: {
    name: string;
    description: string;
    columns: (PxlColumn & {
      description: string;
    })[];
  }[];
  functions: {
    name: string;
    kind: string;
    signatures: string[];
    description: string;
  }[];
  entities: {
    pods?: string[];
    services?: string[];
    namespaces?: string[];
    nodes?: string[];
  };
};

export type PxlTable = {
  name: string;
  columns: readonly PxlColumn[];
  rows: readonly PxlRow[];
  truncated: boolean;
};

export type PxlValue = string | number | boolean | null;

/** What is no text comes in base64. */
export type QueueRecord = {
  partition: number;
  offset: number;
  time_ms: number;
  key?: string | null;
  key_base64?: string;
  value?: string | null;
  value_base64?: string;
  headers: {
    name: string;
    value?: string | null;
    value_base64?: string;
  }[];
};

export type ReceiverGrowth = {
  id: string;
  series: number;
  created: Minutes;
  refused: number;
  refused_lately: Minutes;
};

export type ReceiverHealth = {
  pending: number;
  failing_since_ms: number | null;
  last_ok_ms: number | null;
  last_error: string;
};

export type ReceiverTest = {
  ok: boolean;
  status: number;
  took_ms: number;
  detail: string;
};

export type Recording = {
  /** The number of nodes in metadata mode that allow recordings. */
  nodes: number;
  /** 0 if no node is recording. */
  remaining_ms: number;
  /** The nodes that refused or did not respond. */
  warnings: string[];
};

/** `kind`, `name`, an optional `tenant`, and the fields that `resources/schema` describes. */
export type Resource = { [key: string]: unknown };

export type ResourceChange = {
  kind: string;
  tenant: string;
  name: string;
  operation: "created" | "updated" | "deleted" | "unchanged" | "kept";
  fields: {
    field: string;
    before: unknown;
    after: unknown;
  }[];
};

export type ResourceKind = {
  name: string;
  description: string;
  action: string;
  state: boolean;
  readable: boolean;
  writable: boolean;
  secret_fields: string[];
};

export type ResourceMetadata = {
  kind: string;
  name: string;
  id: string;
  revision: number;
  updated_by: string;
  writable: boolean;
  owner: ResourceOwner | null;
};

export type ResourceOwner = {
  set: string;
  file: string;
  edited: boolean;
};

export type ResourceProblem = {
  index: number | null;
  field: string;
  message: string;
};

export type Responses = {
  "DELETE alarms/:id/ack": Alarm;
  "DELETE alarms/:id/mute": Alarm;
  "DELETE demo": Demo;
  "DELETE resources/:kind/*name": ApplyResult;
  "DELETE /api/v1/capture/recordings/:service": Recording;
  "GET agents": AgentRegistry;
  "GET alarm-definitions": {
    definitions: AlarmDefinition[];
  };
  "GET alarm-definitions/:id": AlarmDefinition;
  "GET alarm-indicators": {
    indicators: AlarmIndicator[];
  };
  "GET alarms": AlarmList;
  "GET alarms/:id": AlarmDetail;
  "GET alarms/:id/history": {
    entries: AlarmHistoryEntry[];
  };
  "GET alarms/:id/insights": AlarmInsights;
  "GET alarms/strips": AlarmStrips;
  "GET anomaly-monitors": {
    monitors: AnomalyMonitor[];
    detectors: AnomalyDetector[];
  };
  "GET anomaly-monitors/:id": AnomalyMonitor;
  "GET audit": AuditPage;
  "GET blobs": {
    blobs: SpanBlob[];
    more: number;
  };
  "GET cardinality": Cardinality;
  "GET dashboards": {
    dashboards: DashboardHead[];
  };
  "GET dashboards/:id": StoredDashboard;
  "GET dashboards/:id/export": { [key: string]: unknown };
  "GET dashboards/:id/versions": {
    versions: DashboardHead[];
  };
  "GET dashboards/:id/versions/:version": StoredDashboard;
  "GET deliveries": {
    deliveries: Delivery[];
  };
  "GET demo": Demo;
  "GET diagnostics": {
    files: { [key: string]: string };
  };
  "GET entities": EntityList;
  "GET entities/aliases": {
    aliases: { [key: string]: string[] };
  };
  "GET entities/lookup": EntityDetail;
  "GET environments": {
    environments: string[];
    warnings?: string[];
  };
  "GET errors": ErrorList;
  "GET errors/:id": ErrorDetail;
  "GET events": EventList;
  "GET frame": Frame;
  "GET functions": {
    functions: {
      name: string;
      kind: string;
      signature: string;
      experimental: boolean;
      help: string;
    }[];
  };
  "GET host/live": HostLive;
  "GET incidents": IncidentList;
  "GET incidents/:id": IncidentDetail;
  "GET invitations": {
    invitations: Invitation[];
  };
  "GET keys": {
    keys: ApiKey[];
  };
  "GET labels": {
    series: number;
    labels: LabelCount[];
  };
  "GET members": {
    tenant: string;
    members: TenantMember[];
  };
  "GET metrics": Metrics;
  "GET monitors": {
    monitors: UptimeMonitor[];
  };
  "GET monitors/:id": UptimeMonitor;
  "GET monitors/:id/results": {
    results: MonitorResult[];
    truncated: boolean;
  };
  "GET nodes": ClusterNodes;
  "GET notification-methods": {
    methods: NotificationMethod[];
  };
  "GET notification-methods/:id": NotificationMethod;
  "GET notification-methods/types": {
    types: MethodType[];
  };
  "GET openapi.json": { [key: string]: unknown };
  "GET queue/groups": {
    groups: ConsumerGroup[];
  };
  "GET queue/topics": {
    topics: Topic[];
  };
  "GET queue/topics/:topic": Topic;
  "GET queue/topics/:topic/records": {
    records: QueueRecord[];
    next: number[];
    truncated?: boolean;
  };
  "GET queue/topics/:topic/transactions": {
    transactions: TopicTransaction[];
    next?: unknown;
  };
  "GET queue/topics/:topic/transactions/:id": TopicTransaction & {
    items: QueueRecord[];
    complete: boolean;
  };
  "GET queue/transactions": {
    transactions: OpenTransaction[];
  };
  "GET queue/transactions/:id": {
    id: string;
    epoch: number;
    state: string;
    changed_ms: number;
    timeout_ms: number;
  };
  "GET receivers": {
    address: string;
    receivers: IngestionReceiver[];
  };
  "GET resources": {
    kinds: ResourceKind[];
  };
  "GET resources/:kind": {
    resources: Resource[];
    metadata: ResourceMetadata[];
  };
  "GET resources/:kind/*name": {
    resource: Resource;
    metadata: ResourceMetadata;
  };
  "GET resources/schema": { [key: string]: unknown };
  "GET routes": {
    routes: RouteDescription[];
  };
  "GET routing": Routing;
  "GET rules": Rules;
  "GET scrape": {
    config_file: string;
    error: string;
    warnings: string[];
    pools: ScrapePool[];
  };
  "GET scrape-jobs": {
    jobs: ScrapeJob[];
  };
  "GET scrape-jobs/found": {
    found: FoundExporter[];
  };
  "GET services": {
    services: Service[];
    start_ms: number;
    end_ms: number;
  };
  "GET services/:service/operations": {
    service: string;
    operations: Operation[];
    start_ms: number;
    end_ms: number;
  };
  "GET services/graph": ServiceGraph;
  "GET session": Session;
  "GET sessions": {
    sessions: BrowserSession[];
  };
  "GET shards": ShardStatus;
  "GET silences": {
    silences: Silence[];
  };
  "GET silences/:id": Silence;
  "GET slos": {
    slos: Slo[];
  };
  "GET slos/:name/budget": SloBudget;
  "GET snapshots": {
    snapshots: {
      name: string;
      bytes: number;
    }[];
  };
  "GET status": ServerStatus;
  "GET storage": StorageReport;
  "GET storage/preview": StorageReport;
  "GET traces": {
    traces: TraceRow[];
  } & TraceListing;
  "GET traces/:id": TraceData | TraceShape | {
    resourceSpans: unknown[];
  };
  "GET traces/:id/events": {
    count: number;
    events: PlacedEvent[];
  };
  "GET traces/:id/find": {
    spans: string[];
  };
  "GET traces/attributes": {
    attributes: SpanCount[];
  };
  "GET traces/attributes/:key/values": {
    values: SpanCount[];
  };
  "GET traces/calls": {
    traces: number;
    complete_from_ms: number;
    left_out: number;
    calls: readonly MergedCall[];
  };
  "GET traces/databases": {
    databases: SpanGroup[];
    more: boolean;
  };
  "GET traces/difference": TraceDifference;
  "GET traces/exceptions": {
    exceptions: SpanGroup[];
    more: boolean;
  };
  "GET traces/graph": OperationGraph;
  "GET traces/operations": {
    operations: SpanCount[];
  };
  "GET traces/outside": {
    outside: SpanGroup[];
    more: boolean;
  };
  "GET traces/overview": TraceOverview;
  "GET traces/queues": {
    queues: SpanGroup[];
    more: boolean;
  };
  "GET traces/services": {
    services: SpanCount[];
  };
  "GET traces/spans": {
    spans: SpanRow[];
  } & TraceListing;
  "GET transforms": { [key: string]: unknown };
  "GET users": {
    users: User[];
    roles: string[];
    effective_roles: string[];
  };
  "GET /api/v1/capture/recordings/:service": Recording;
  "GET /api/v1/capture/status": CaptureStatus;
  "GET /api/v1/pxl/destinations": {
    destinations: ExportDestination[];
  };
  "GET /api/v1/pxl/presets": {
    presets: SchedulePreset[];
  };
  "GET /api/v1/pxl/schedules": {
    schedules: Schedule[];
  };
  "GET /api/v1/pxl/schedules/:id": Schedule;
  "GET /api/v1/pxl/schema": PxlSchema;
  "GET /api/v1/pxl/script": Script;
  "GET /api/v1/pxl/scripts": {
    scripts: ScriptEntry[];
  };
  "POST agents/data": {
    uplink: number;
    time_ms: number;
  };
  "POST agents/heartbeat": {
    heartbeat_ms: number;
    monitors: { [key: string]: unknown }[];
  };
  "POST alarm-definitions": AlarmDefinition;
  "POST alarm-definitions/backtest": Backtest;
  "POST alarm-definitions/check": DefinitionCheck;
  "POST alarms/:id/ack": Alarm;
  "POST alarms/:id/mute": Alarm;
  "POST anomaly-monitors": AnomalyMonitor;
  "POST anomaly-monitors/preview": BandPreview;
  "POST dashboards": DashboardHead;
  "POST demo": Demo;
  "POST entities/resolve": {
    results: Entity[][];
    warnings?: string[];
  };
  "POST events": ChangeEvent;
  "POST invitations": CreatedInvitation;
  "POST invitations/accept": Session;
  "POST invitations/inspect": Invitation;
  "POST keys": {
    id: string;
    key: string;
    tenant: string;
  };
  "POST login": Session;
  "POST login_links": {
    token?: string;
    expires_ms?: number;
  };
  "POST monitors": UptimeMonitor;
  "POST monitors/backtest": Backtest & {
    monitor?: string;
  };
  "POST monitors/test": LocationResult;
  "POST notification-methods": NotificationMethod;
  "POST notification-methods/:id/test": ReceiverTest;
  "POST queue/groups/:group/reset": {
    positions: {
      topic: string;
      partition: number;
      offset: number;
      previous?: number | null;
    }[];
  };
  "POST queue/topics": Topic;
  "POST queue/topics/:topic/records": ProduceResult;
  "POST queue/transactions/:id": {
    id: string;
    epoch: number;
    timeout_ms: number;
  };
  "POST queue/transactions/:id/topics/:topic": ProduceResult;
  "POST resources/apply": ApplyResult;
  "POST scrape-jobs": ScrapeJob;
  "POST shards/adopt": ShardStatus;
  "POST shards/checkpoint": ShardStatus;
  "POST silences": Silence;
  "POST silences/match": SilenceMatch;
  "POST users": User;
  "POST /api/v1/insights": Insights;
  "POST /api/v1/pxl": ScriptResult;
  "POST /api/v1/pxl/schedules": Schedule;
  "POST /api/v1/pxl/schedules/backtest": Backtest;
  "PUT account/password": Session;
  "PUT alarm-definitions/:id": AlarmDefinition;
  "PUT anomaly-monitors/:id": AnomalyMonitor;
  "PUT dashboards/:id": DashboardHead;
  "PUT monitors/:id": UptimeMonitor;
  "PUT notification-methods/:id": NotificationMethod;
  "PUT resources/:kind/*name": ApplyResult;
  "PUT routing": Routing;
  "PUT scrape-jobs/:id": ScrapeJob;
  "PUT silences/:id": Silence;
  "PUT storage": StorageReport;
  "PUT transforms": { [key: string]: unknown };
  "PUT users/:name": User;
  "PUT /api/v1/capture/recordings/:service": Recording;
  "PUT /api/v1/pxl/schedules/:id": Schedule;
  "PUT /api/v1/pxl/script": Script;
};

export type RouteDescription = {
  method: string;
  path: string;
  access: "open" | "ingest" | "read" | "edit" | "change";
  action: string;
  action_description: string;
  scope: "tenant" | "default_tenant" | "installation";
  credential: "none" | "token" | "unless_local" | "always";
  placement: "any_node" | "leader" | "this_node";
};

export type Routing = {
  yaml: string;
  /** The parsed `route` section and the names in `receivers`, if the YAML is valid. */
  route?: { [key: string]: unknown } | null;
  receivers?: string[];
  from_file?: boolean;
  warnings?: string[];
  error: null | string | {
    message: string;
    line?: number | null;
  };
};

export type Rule = {
  type: "alerting" | "recording";
  name: string;
  expr: string;
  line: number;
  for_ms: number;
  keep_firing_for_ms: number;
  labels: { [key: string]: string };
  annotations: { [key: string]: string };
  state: RuleState;
  health: "ok" | "err" | "unknown";
  last_error: string;
  duration_s: number;
  samples: number;
  evaluated_ms: number | null;
  alerts_count: number;
  alerts: RuleAlert[];
};

export type RuleAlert = {
  labels: { [key: string]: string };
  annotations: { [key: string]: string };
  state: RuleState;
  active_ms: number;
  fired_ms: number | null;
  kept: boolean;
  value: string;
};

export type RuleGroup = {
  name: string;
  file: string;
  interval_ms: number;
  limit: number;
  duration_s: number;
  missed: number;
  evaluated_ms: number | null;
  rules: Rule[];
};

export type RuleState = "inactive" | "pending" | "firing";

export type Rules = {
  now_ms: number;
  load: {
    ok: boolean;
    at_ms: number | null;
    files: string[];
    errors: string[];
    warnings: string[];
  };
  groups: RuleGroup[];
};

export type Schedule = ScheduleSettings & {
  id: string;
  /** `next_window_ms` is the start of the next window. The newest run comes first. */
  status: {
    author: string;
    next_window_ms: number;
    runs: ScheduleRun[];
  };
};

export type SchedulePreset = {
  name: string;
  description: string;
  alarm: boolean;
  script: string;
};

export type ScheduleRun = {
  outcome: "ok" | "incomplete" | "retrying" | "skipped";
  message: string;
  from_ms: number;
  to_ms: number;
  ran_ms: number;
  duration_ms: number;
  attempts: number;
  rows: number;
  exported: number;
  rejected: number;
};

export type ScheduleSettings = {
  name: string;
  script: string;
  enabled: boolean;
  interval_ms: number;
  delay_ms: number;
  /** Empty for Belfry's own stores. */
  destination: string;
  alarm: boolean;
};

/** Targets that were added here, beside those of the configuration. */
export type ScrapeJob = {
  id: string;
  name: string;
  targets: string[];
  scheme: string;
  path: string;
  interval_ms: number;
  labels: Names;
  username: string;
  /** `***` for one that is stored; sent back, it stays. */
  password: string;
  token: string;
  any_certificate: boolean;
  created_ms?: number;
  updated_ms?: number;
};

export type ScrapeJobDraft = {
  name: string;
  targets: string[];
  scheme: string;
  path: string;
  interval_ms: number;
  labels: Names;
  username: string;
  /** `***` for one that is stored; sent back, it stays. */
  password: string;
  token: string;
  any_certificate: boolean;
  created_ms?: number;
  updated_ms?: number;
};

export type ScrapePool = {
  name: string;
  error: string;
  interval_ms: number;
  up: number;
  down: number;
  unknown: number;
  dropped: number;
};

export type Script = ScriptEntry & ScriptSource & {
  version?: number;
};

export type ScriptEntry = {
  name: string;
  title: string;
  description: string;
  /** False for a script of the library. */
  saved: boolean;
};

export type ScriptResult = {
  tables: PxlTable[];
  /** Nodes that did not respond. */
  incomplete: string[];
  /** Why nodes are missing, and anything else that makes the result partial. */
  warnings?: string[];
  /** Rows before this time, in nanoseconds, were evicted or never captured. */
  since: string | null;
  stats: {
    rows_scanned?: number;
    bytes_scanned?: number;
    compilation_ns?: number;
    execution_ns?: number;
  };
};

/** A script with its layout, which is null if it has none. */
export type ScriptSource = {
  script: string;
  vis: { [key: string]: unknown } | null;
};

export type SeriesExample = {
  time_ms: number;
  series: string;
  receiver: string;
  limit: string;
};

export type ServerLogLine = {
  ms: number;
  level: string;
  folder: string;
  message: string;
  fields?: { [key: string]: unknown };
};

export type ServerStatus = {
  now_ms: number;
  judgement: {
    state: "ok" | "warn" | "error";
    sentence: string;
  };
  /** Absent in the response of an older cluster node. */
  checks?: {
    id: string;
    title: string;
    level: "ok" | "notice" | "warning" | "error";
    findings: string[];
    what_to_do: string;
  }[];
  pipeline: {
    received: {
      per_s: number;
      bytes_per_s: number;
      senders: number;
      refused_last_hour: number;
      history?: (number | null)[];
    };
    log: {
      oldest_waiting_ms: number;
      bytes: number;
      bytes_per_s: number;
      syncs_per_s: number;
      sync_p50_ms: number | null;
      sync_p99_ms: number | null;
      history?: (number | null)[];
    };
    consumers: {
      behind_records: number;
      count: number;
      keep_up: number;
      from_memory_ratio: number | null;
      history?: (number | null)[];
    };
    stores: {
      bytes_per_s: number;
      bytes_per_sample: number | null;
      days_to_full: number | null;
      history?: (number | null)[];
    };
    alarms: null | {
      round_ms: number;
      count: number;
      ringing: number;
      history?: (number | null)[];
    };
  };
  receivers: IngestionReceiver[];
  refusals: IngestionRejection[];
  consumers: WalConsumer[];
  stores: StoreStatus[];
  disk: {
    total_bytes: number;
    free_bytes: number;
    belfry_bytes: number;
    days_to_full: number | null;
    guard: "ok" | "low" | "full";
  };
  memory: {
    rss_bytes: number;
    limit_bytes: number | null;
    parts: {
      title: string;
      bytes: number;
    }[];
  };
  cluster: null | {
    nodes: {
      node: string;
      role: string;
      position: number;
      behind: number;
      reply_ms: number | null;
    }[];
  };
  work: {
    title: string;
    done_ratio: number | null;
    left_ms: number | null;
  }[];
  own_log: ServerLogLine[];
  config: {
    key: string;
    value: string;
    default: string;
    source: string;
  }[];
  limits: {
    key: string;
    value: number | null;
    used: number | null;
    unit: string;
  }[];
};

export type Service = CallStats & ServiceScope & {
  /** '' for spans that name no service, and for services beyond the limit of trends. */
  name: string;
};

/** An edge without calls stands for captured connections that are encrypted or of an unsupported protocol. */
export type ServiceEdge = CallStats & {
  client: string;
  server: string;
  /** The `id` of each end's node. */
  client_id: string;
  server_id: string;
  type: "call" | "message" | "database";
};

export type ServiceGraph = {
  nodes: ServiceNode[];
  edges: ServiceEdge[];
  start_ms?: number;
  end_ms?: number;
};

export type ServiceNode = CallStats & ServiceScope & {
  /** Unique in a graph, unlike the name. */
  id: string;
  name: string;
  kind: "service" | "user" | "outside" | "database" | "queue";
};

export type ServicePart = {
  name: string;
  spans: number;
  errors: number;
  /** From the start of the trace to its first span, and from there to the end of its last. */
  after_ms: number;
  lasted_ms: number;
};

/** '' if a service has none. */
export type ServiceScope = {
  namespace: string;
  environment: string;
};

export type Session = {
  authenticated: boolean;
  user: string | null;
  role: "admin" | "editor" | "read" | "ingest" | "none";
  tenant: string;
  csrf: string | null;
  auth: "on" | "off";
  anonymous_read: boolean;
  /** What the caller may do in this tenant. */
  actions: string[];
  /** The name of the single sign-on provider, if there is one. */
  sso?: string;
  /** Both are absent for a key or a login link. */
  account?: "local" | "sso";
  tenants?: string[];
};

export type Severity = "LOW" | "MEDIUM" | "HIGH" | "CRITICAL";

export type Shard = {
  shard: number | "adopted";
  /** A `moving` shard is served by its reader until an owner has opened it. */
  state: "serving" | "moving" | "opening" | "failed" | "unassigned";
  node?: number;
  owner?: string;
  error?: string;
  lag_records?: number;
  checkpoint_age_ms?: number;
  stored_bytes?: number;
  cached_bytes?: number;
  epoch?: number;
  offset?: number;
  checkpoint_offset?: number;
  /** The node that follows the shard as a standby or during a handover. */
  reader?: {
    node: number;
    name: string;
    state: "serving" | "opening" | "failed";
    error?: string;
  };
};

export type ShardStatus = {
  enabled: boolean;
  problems: string[];
  shards: Shard[];
  /** The data from before sharding. */
  adopted?: {
    /** A `moving` shard is served by its reader until an owner has opened it. */
    state: "serving" | "moving" | "opening" | "failed" | "unassigned";
    node?: number;
    owner?: string;
    error?: string;
    lag_records?: number;
    checkpoint_age_ms?: number;
    stored_bytes?: number;
    cached_bytes?: number;
    epoch?: number;
    offset?: number;
    checkpoint_offset?: number;
    /** The node that follows the shard as a standby or during a handover. */
    reader?: {
      node: number;
      name: string;
      state: "serving" | "opening" | "failed";
      error?: string;
    };
  };
  single_replica?: boolean;
  adoption?: string;
};

export type Shares = {
  selected: number;
  others: number;
};

export type Silence = {
  id: string;
  matchers: Matcher[];
  starts_ms: number;
  ends_ms: number;
  created_by: string;
  comment: string;
  status: "active" | "pending" | "expired";
  alarms: number;
};

export type SilenceDraft = {
  matchers: Matcher[];
  starts_ms: number;
  ends_ms: number;
  comment: string;
};

export type SilenceMatch = {
  total: number;
  counts: AlarmCounts;
  /** Of their definitions, at most ten. */
  names: string[];
};

export type Slo = {
  name: string;
  revision: number;
  settings: SloSettings;
  subject: string;
  description: string;
  alarm_definition_ids: string[];
};

/** Counts are requests of a service, or minutes of a monitor. Ratios are null without data. */
export type SloBudget = {
  total: number;
  bad: number;
  allowed: number;
  good_ratio: number | null;
  /** Negative once the budget is exceeded. */
  remaining_ratio: number | null;
  /** In the last hour. At 1, the budget lasts exactly one period. */
  burn_rate: number | null;
  days_with_data: number;
};

/** The fields of the resource kind `slo`. */
export type SloSettings = {
  service?: string;
  namespace?: string;
  environment?: string;
  monitor?: string;
  /** In percent. */
  objective: number;
  latency_ms?: number;
  period_days: number;
  alarms: boolean;
};

export type Span = {
  id: string;
  /** '' for a root. */
  parent: string;
  /** Index into the trace's resources. */
  resource: number;
  library: string;
  name: string;
  kind: string;
  status: string;
  message: string;
  /** Since 1970, as text: a number of JavaScript cannot hold it. */
  start_ns: string;
  duration_ns: number;
  attributes: readonly Attribute[];
  events: readonly SpanEvent[];
  links: readonly SpanLink[];
  /** Of a span in a part of a trace: how many there are below it altogether. */
  below?: number;
  /** Attributes and events are not known yet. */
  lean?: boolean;
};

export type SpanBlob = {
  key: string;
  span: string;
  type: string;
  content_type: string;
  bytes: number;
  time_ms: number;
  text?: boolean;
  preview?: string;
};

export type SpanCount = {
  name: string;
  spans: number;
};

export type SpanEvent = {
  time_ns: string;
  name: string;
  attributes: readonly Attribute[];
};

/** The members between `service` and `count` are those of its kind. */
export type SpanGroup = {
  service: string;
  type?: string;
  message?: string;
  system?: string;
  database?: string;
  query?: string;
  queue?: string;
  does?: string;
  address?: string;
  count: number;
  errors: number;
  total_ms: number;
  p50_ms: number;
  p95_ms: number;
  p99_ms: number;
  max_ms: number;
  first_ms: number;
  last_ms: number;
  /** The last one. */
  trace: string;
  span: string;
  stacktrace?: string;
};

export type SpanGroupQuery = TimeRangeQuery & {
  service?: string;
  environment?: string;
  limit?: number;
};

export type SpanLink = {
  trace: string;
  span: string;
  attributes: readonly Attribute[];
};

export type SpanResource = {
  service: string;
  attributes: readonly Attribute[];
};

export type SpanRow = MatchedSpan & {
  trace: string;
  root_service: string;
  root_name: string;
  kind: string;
  status: string;
};

export type StorageReport = {
  retention_ms: number;
  /** The disk budget of each node; 0 if there is none. */
  retention_bytes: number;
  /** The configuration sets the value. */
  retention_locked: boolean;
  retention_bytes_locked: boolean;
  /** The data is in a bucket, so `stores` is empty. */
  sharded: boolean;
  /** The previewed limits are lower than the current ones. */
  needs_confirmation: boolean;
  stores: StoreUsage[];
  wal_bytes: number;
  /** The files of captured tables, with capture.persist. */
  captured_bytes: number;
  /** The size that the stores can grow to. */
  capacity_bytes: number;
  limited_by: "budget" | "disk";
  /** Missing until the growth is known. */
  days_that_fit?: number;
};

export type StoreStatus = {
  id: string;
  title: string;
  bytes: number;
  bytes_per_day: number | null;
  kept: string;
  files: number;
  series?: number;
  samples?: number;
  detail?: string;
};

export type StoreUsage = {
  id: "metrics" | "traces" | "logs" | "blobs";
  bytes: number;
  /** An estimate of what the retention and the disk budget delete. */
  excess_bytes: number;
  oldest_ms?: number;
  bytes_per_day?: number;
};

export type StoredDashboard = DashboardHead & {
  dashboard: unknown;
};

export type TenantMember = {
  name: string;
  enabled: boolean;
  sso: boolean;
  roles: string[];
  /** Why the caller cannot change this member; empty if they can. */
  read_only_reason: string;
};

export type TenantRole = "viewer" | "editor" | "tenant-admin";

/** Unix seconds or RFC 3339. */
export type TimeRangeQuery = {
  start?: string;
  end?: string;
};

export type Topic = {
  name: string;
  read_only: boolean;
  partitions: Partition[];
  settings: { [key: string]: string };
};

export type TopicTransaction = {
  id: string;
  partition: number;
  state: string;
  first: number;
  end: number | null;
  records: number;
  time_ms: number;
};

export type TraceData = {
  id: string;
  resources: readonly SpanResource[];
  spans: readonly Span[];
  /** Of a part: what the whole trace adds up to. */
  all?: {
    spans: number;
    errors: number;
    start_ns: string;
    duration_ns: number;
  };
  /** Who called whom and when, in numbers, when the server has said so. */
  columns?: {
    parents: readonly number[];
    start_ns: string;
    after_ns: readonly number[];
    durations_ns: readonly number[];
  };
};

export type TraceDifference = Shares & {
  of: "traces" | "spans";
  /** Older ones were not compared: there are too many. */
  complete_from_ms: number;
  fields: readonly FieldShares[];
  operations: readonly OperationTimes[];
};

export type TraceListing = {
  more: boolean;
  /** How many match; unknown when only the newest were looked at. */
  total?: number;
};

export type TraceOverview = {
  from_ms: number;
  column_ms: number;
  rows_per_decade: number;
  /** Traces before that were not counted: there are too many. */
  complete_from_ms: number;
  count: number;
  errors: number;
  /** Column, row (from 1 µs up), how many, how many of them with errors, the worst trace. */
  cells: readonly (readonly [number, number, number, number, string])[];
};

/** `q` is TraceQL. */
export type TraceQuery = TimeRangeQuery & {
  q?: string;
};

export type TraceRow = {
  id: string;
  service: string;
  name: string;
  start_ms: number;
  duration_ms: number;
  spans: number;
  errors: number;
  services: readonly ServicePart[];
  matched: readonly MatchedSpan[];
  matched_spans: number;
};

export type TraceShape = {
  id: string;
  resources: readonly SpanResource[];
  names: readonly string[];
  /** 16 hex digits for each span. */
  ids: string;
  /** -1: a root; -2: its parent is not there. */
  parents: readonly number[];
  start_ns: string;
  after_ns: readonly number[];
  durations_ns: readonly number[];
  name: readonly number[];
  resource: readonly number[];
  /** A digit for each span, with OpenTelemetry's numbers. */
  kinds: string;
  statuses: string;
  links: readonly (readonly [number, string, string])[];
};

export type TraceSort = "newest" | "oldest" | "duration" | "spans" | "errors";

export type UptimeMonitor = MonitorSettings & {
  id: string;
  status: {
    state: MonitorVerdict | "paused";
    reason: string;
    /** Only editors and admins receive it. */
    ping_path?: string;
    last_ping_ms?: number;
    /** The run of a cron schedule that is expected next. */
    due_ms?: number;
    locations: LocationResult[];
  };
};

export type User = {
  id: string;
  name: string;
  enabled: boolean;
  sso: boolean;
  projects: { [key: string]: string[] };
  created_ms: number;
  updated_ms: number;
  password_changed_ms: number;
};

export type UserChange = {
  password?: string;
  enabled?: boolean;
  project?: string;
  roles?: string[];
  projects?: { [key: string]: string[] };
};

/** Of a text, or of the numbers from `from` up to below `to`. */
export type ValueShares = Shares & {
  value?: string;
  from?: number;
  to?: number;
};

export type WalConsumer = {
  id: string;
  title: string;
  topic: string;
  position: number;
  end: number;
  behind: number;
  lag_ms: number;
  state: "in_step" | "behind" | "stopped";
  error?: string;
};
