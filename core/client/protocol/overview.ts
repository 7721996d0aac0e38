import type { NodeStatus } from './node-status.js';
import type {
  ChangeView,
  ClientView,
  GroupView,
  LinkView,
  LogRecord,
  NodeView,
  OverviewReply,
  QuorumView,
  TotalsView,
  WorkloadView,
} from './control.proto.js';

export type { ChangeView, ClientView, GroupView, LinkView, LogRecord, NodeView, QuorumView, TotalsView };

/** The node's full status, as `chorale status` shows it. Fields are described in control.proto. */
export interface Overview extends Omit<OverviewReply, 'status' | 'quorum' | 'totals'> {
  readonly status: NodeStatus;
  readonly quorum: QuorumView;
  readonly totals: TotalsView;
}

/** The service that decides quorum in place of votequorum, if any: the provider `quorum_NAME` is the plugin NAME. */
export function quorumPluginOf({ provider }: QuorumView): string | undefined {
  return /^quorum_(.+)/.exec(provider)?.[1];
}

/** The applications and services of all managers. */
export function workloadsOf({ plugins }: Pick<Overview, 'plugins'>): (WorkloadView & { readonly service: string })[] {
  return plugins.flatMap(({ service, workloads }) => workloads?.shown.map((one) => ({ ...one, service })) ?? []);
}

/** A page of the log's recent records. */
export interface LogPage {
  readonly records: LogRecord[];
  /** More records follow. */
  readonly more: boolean;
  /** False: `logging.blackbox` is off. */
  readonly kept: boolean;
}
