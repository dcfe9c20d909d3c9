// Kubernetes objects as the UI shows them.
export interface Status {
  health: 'alarm' | 'pending' | 'ok';
  /** As in kubectl: "CrashLoopBackOff". */
  status: string;
  /** Sentences that explain it, or ''. */
  reason: string;
}

/** Cores and bytes. */
export type Quantities = Partial<Record<'cpu' | 'memory', number>>;

export interface Container {
  name: string;
  init: boolean;
  ready: boolean;
  restarts: number;
  image?: string;
  waiting?: string;
  /** Why it is waiting, from the kubelet. */
  message?: string;
  terminated?: string;
  /** The previous termination. */
  last: { reason?: string; exitCode?: number; timeMs?: number };
  usage: Quantities;
  request: Quantities;
  limit: Quantities;
}

export interface Owner {
  kind: string;
  name: string;
}

export interface PodFacts {
  name: string;
  namespace: string;
  node: string;
  workload?: Owner;
  /** 0 if unknown. */
  createdMs: number;
  /** The end of the termination grace period. */
  deletionMs?: number;
  phase: string;
  /** "Evicted" */
  phaseReason?: string;
  ready: boolean;
  unschedulable: boolean;
  /** From the scheduler. */
  message?: string;
  containerCount: number;
  /** Lists omit the ready containers that have never restarted. */
  containers: Container[];
  restarts: number;
}
export type Pod = PodFacts & Status;

export interface Job {
  name: string;
  createdMs: number;
  result?: 'Complete' | 'Failed';
  reason?: string;
}

export interface WorkloadFacts extends Owner {
  namespace: string;
  replicas?: { desired: number; ready: number; updated?: number };
  stuck: boolean;
  /** Why pods cannot be created. */
  message?: string;
  suspended: boolean;
  schedule?: string;
  /** Newest first. A Job has itself. */
  jobs: Job[];
  pods: Pod[];
  restarts: number;
}
export type Workload = WorkloadFacts & Status;

export interface NodeFacts {
  name: string;
  version: string;
  /** "true", "false" or "unknown" by type. */
  conditions: ReadonlyMap<string, string>;
  /** Of the Ready condition. */
  message?: string;
  cordoned: boolean;
  allocatable: Quantities;
  requested: Quantities;
  pods: Pod[];
}
export type Node = NodeFacts & Status;

/** Every list has the unhealthy objects first. */
export interface Cluster {
  atMs: number;
  nodes: Node[];
  workloads: Workload[];
  pods: Pod[];
  /** Why objects may be missing. */
  warnings: string[];
}
