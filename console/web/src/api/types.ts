// The parts of the resources (docs/reference/resources.md) and of the server's answers that the
// console reads. A status is missing until the operator has seen the object.
export interface Metadata {
  name: string;
  namespace: string;
  uid: string;
  resourceVersion: string;
  creationTimestamp: string;
  deletionTimestamp?: string;
}

export interface Resource<Spec, Status = never> {
  metadata: Metadata;
  spec: Spec;
  status?: Partial<Status>;
}

type OfCluster<Spec, Status> = Resource<{ clusterRef: { name: string } } & Spec, Status>;

export type Parameters = Record<string, string | number | boolean>;

export interface Condition {
  type: string;
  status: "True" | "False" | "Unknown";
  reason: string;
  message: string;
}

export interface CostItem {
  name: string;
  count: number;
  cpu?: number;
  memoryGiB?: number;
  storageGiB?: number;
  monthly: string;
}

export interface Cost {
  monthly: string;
  currency: string;
  prices: Record<"cpuHour" | "memoryGiBHour" | "volumeGiBMonth" | "backupGiBMonth", number>;
  items?: CostItem[];
  advice?: { reason: string; message: string; monthlySaving?: string }[];
}

export interface Alarm {
  name: string;
  severity: "warning" | "critical";
  summary: string;
  since?: string;
  runbook?: string;
}

/** Exactly one place is set. */
export interface BackupSpec {
  s3?: { bucket: string; prefix?: string };
  gcs?: { bucket: string; prefix?: string };
  azure?: { account: string; container: string; prefix?: string };
  volume?: { claimName: string };
  retentionDays?: number;
}

export interface ClusterSpec {
  hibernate?: boolean;
  deletionPolicy?: "Retain" | "Delete" | "Snapshot";
  writers?: { replicas?: number; autoscaling?: object };
  storage?: { members?: number; size?: string };
  parameters?: { groupRef?: { name: string } };
  options?: Parameters;
  backup?: BackupSpec;
  chaos?: { enabled?: boolean };
}

export interface ClusterStatus {
  summary: string;
  version: string;
  leader: string;
  appSecret: string;
  conditions: Condition[];
  waitingFor: { what: string; since: string; resolve: string; severity: string }[];
  writers: { desired: number; ready: number };
  storage: { desired: number; ready: number; writeQuorumMargin: number; size?: string };
  members: { name: string; id: number; zone: string; node: string }[];
  endpoints: { cluster?: string; reader?: string; pooler?: string; instances?: string[] };
  parameters: { restartRequired?: string[]; trialWriter?: string };
  backup: {
    restorable?: { from: string; to: string }[];
    lastBackup?: { name: string; time: string; sizeBytes: number };
  };
  alarms: Alarm[];
  cost: Cost;
}

/** The console's server adds `freshness` if the operator reports when it last checked. */
export type Cluster = Resource<ClusterSpec, ClusterStatus> & {
  freshness?: { checkedAt: string; statusAgeSeconds: number; stale: boolean };
};

export type Backup = OfCluster<
  { testRestore?: boolean },
  { phase: string; message: string; backupName: string; time: string; sizeBytes: number }
>;

export type ScheduledBackup = OfCluster<
  { schedule: string; suspend?: boolean; testRestore?: boolean },
  { nextScheduleTime: string; lastBackup: string }
>;

export interface DrillResult {
  acknowledged: number;
  lost: number;
  duplicated: number;
  anomalies: number;
  writeGapMaxMs: number;
  findings?: string[];
  perFault?: { name: string; atMs: number; writeGapMs: number }[];
  throughput?: { stepMs: number; acknowledged: number[] };
}

export type Drill = OfCluster<
  {
    schedule?: string;
    workload?: { type?: string; clients?: number; durationSeconds?: number };
    faults?: { at: string; type: string; target?: { role?: string; zone?: string } }[];
  },
  {
    phase: string;
    message: string;
    faults: { name: string; target?: string; injectedAt?: string; error?: string }[];
    result: DrillResult;
  }
>;

export type ParameterGroup = Resource<{ parameters?: Parameters } | undefined>;

export type Measurement = Partial<
  Record<"perSecond" | "p50Us" | "p95Us" | "p99Us" | "errorPercent", number>
>;

export type Trial = OfCluster<
  { groupRef?: { name: string } },
  {
    phase: string;
    message: string;
    changes: { name: string; before?: string; after?: string }[];
    before: Measurement;
    after: Measurement;
  }
>;

export type Replication = OfCluster<
  { database?: string; tables?: string[] },
  { phase: string; lagBytes: number; lagSeconds: number; conditions: Condition[] }
>;

export interface KubeEvent {
  metadata: Metadata;
  type: "Normal" | "Warning";
  reason: string;
  message: string;
  count?: number;
  lastTimestamp?: string;
}

/** The objects that the server lists, by their plural. */
export interface Kinds {
  multimasterclusters: Cluster;
  backups: Backup;
  scheduledbackups: ScheduledBackup;
  chaostests: Drill;
  clusteroperations: OfCluster<{ type: string }, { phase: string; message: string }>;
  parametergroups: ParameterGroup;
  parametertests: Trial;
  replications: Replication;
  events: KubeEvent;
  namespaces: { metadata: Metadata };
  storageclasses: { metadata: Metadata };
  persistentvolumeclaims: { metadata: Metadata };
}

export interface Pod {
  name: string;
  zone: string;
  node: string;
  role: string;
  state: string;
  ready: boolean;
  restarts: number;
}

export interface Overview {
  cluster: Cluster;
  pods: Pod[];
  podsError?: string;
}

export interface PodMetrics {
  name: string;
  role: "writer" | "reader" | "storage";
  timeMs: number;
  error?: string;
  commits?: number;
  conflicts?: number;
  retries?: number;
  sessions?: number;
  cpuSeconds?: number;
  memoryBytes?: number;
  tempFileBytes?: number;
  /** The size of a member's file system, and its free space. */
  diskBytes?: number;
  diskFreeBytes?: number;
  leader?: number;
  /** Cumulative counts, by the upper bound of the time in seconds. */
  statementTimes?: Record<string, number>;
  commitTimes?: Record<string, number>;
  /** Log entries that a member lacks, by its id. Only the leader knows them. */
  lag?: Record<string, number>;
}

export interface Scrape {
  timeMs: number;
  pods: PodMetrics[];
}

export interface Session {
  user: string;
  context: string;
  namespace: string;
  instanceClasses: Record<
    "name" | "writerCpu" | "writerMemory" | "memberCpu" | "memberMemory" | "memoryLimit",
    string
  >[];
  faults: string[];
  alarms: Alarm[];
}

export interface Preview {
  manifest?: object;
  yaml?: string;
  cost?: Cost;
  /** The present cost, if the manifest changes a cluster. */
  costBefore?: Cost;
  problem?: string;
}

export interface ServerMessage {
  severity: string;
  sqlstate: string;
  message: string;
  detail: string;
  hint: string;
  position: number;
}

export interface StatementResult {
  tag: string;
  columns: { name: string; type: number }[];
  rows: (string | null)[][];
  rowCount: number;
}

export interface ScriptResult {
  statements: StatementResult[];
  notices: ServerMessage[];
  error?: ServerMessage;
  transaction: "idle" | "open" | "failed";
  lost: boolean;
  seconds: number;
}

export type TopRow = Record<string, string | number | null>;
export type Top = Record<"statements" | "waits" | "conflicts" | "writers" | "keys", TopRow[]>;
