import type { FenceState, ReplyTo } from 'chorale/sdk/engine';
import type { Announcement } from '../messages.proto.js';

const MAX_HISTORY = 500;

/** The evidence that a node is fenced. `external`: fence_node has run the agents. */
export type FencedBy = 'agent' | 'watchdog' | 'operator' | 'external';

export interface FenceEvent {
  /** Milliseconds since 1970, on the clock of the node that reported it. */
  readonly timeMs: number;
  readonly nodeId: number;
  /** `pending`: the node is to be fenced. `failed`: an attempt failed. `averted`: it rejoined cleanly, or a request was given up. */
  readonly kind: 'pending' | 'failed' | 'fenced' | 'averted' | 'unfenced';
  /** The node that reported it. */
  readonly reporter: number;
  readonly how?: FencedBy;
  /** For `averted`: the node has rejoined with a new daemon, and without lockspaces or mounts. */
  readonly isClean?: true;
  readonly text: string;
  /** For `failed`: the number of consecutive failed attempts. The text is that of the last. */
  readonly count?: number;
}

/** One run of a victim's methods. */
export interface Attempt {
  readonly id: number;
  readonly executor: number;
  /** The run of the executor's engine. */
  readonly run: number;
  /** @internal The victim has booted and joined the executor meanwhile, so the agent may have hit only its earlier boot. */
  isOutlived?: true;
}

/** The fencing of one victim, from its failure to the end. */
export interface Case {
  readonly id: string;
  reason: 'failed' | 'startup' | 'requested';
  /** The node's state before, to which a failed request returns it. */
  readonly before: FenceState;
  /** A quorate node has declared the victim. Until then, nobody can have acted on its failure. */
  isConfirmed: boolean;
  /** It was lost when no side had quorum, as in the failure of a switch, and no agent has been started since. */
  isFromOutage?: true;
  delay: 'fail' | 'join' | 'none';
  /** Counts the restarts of the delay. */
  delayStamp: number;
  failures: number;
  lastError: string;
  /** @internal An attempt has rebooted the victim, but does not count, because its executor lost quorum meanwhile. */
  wasRebooted?: true;
  attempt?: Attempt;
  /** Callers that wait for the outcome. */
  waiters: ReplyTo[];
}

export interface NodeRecord {
  state: FenceState;
  /** The run of the node's engine when it was last a member; 0 if it never was. */
  run: number;
  /** Its machine's boot id at that time. */
  bootId?: string;
  /** Present exactly for a victim. */
  case?: Case;
  lastFence?: { readonly timeMs: number; readonly reporter: number; readonly how: FencedBy };
  /** The node has rejoined as a victim since `lastFence`. */
  lastRejoin?: { readonly timeMs: number; readonly reporter: number };
  /** See `Membership`. For a victim it is the time that held when it failed. */
  watchdogMs?: number;
  /** @internal For `outside`: see `Fencing.hasStopped`. */
  hasStopped?: true;
  /** @internal For `fenced`: a caller has asked for that, so the node does not enter again by itself. */
  wasRequested?: true;
  /**
   * @internal The node may have entered without the knowledge of all members. Only 0.7.0 sets this, and a rolling upgrade keeps it
   * for as long as the node is absent.
   */
  isFromMixedRing?: true;
}

/** A ring member that runs the service. */
export type DomainNode = Announcement & { readonly run: number };

/** The replicated state of the fence service. */
export class DomainState {
  /** The cluster has had quorum, and the victims of startup fencing are declared. */
  isStarted = false;
  records = new Map<number, NodeRecord>();
  /** Oldest first. */
  history: FenceEvent[] = [];
  /** By device name: the error of its last monitoring. */
  deviceErrors = new Map<string, string>();

  static decode(json: string): DomainState {
    const { records, deviceErrors, ...rest } = JSON.parse(json) as {
      records: [number, NodeRecord][];
      deviceErrors: [string, string][];
    };
    return Object.assign(new DomainState(), rest, { records: new Map(records), deviceErrors: new Map(deviceErrors) });
  }

  encode(): string {
    return JSON.stringify(this);
  }

  toJSON(): object {
    return { ...this, records: [...this.records], deviceErrors: [...this.deviceErrors] };
  }

  stateOf(nodeId: number): FenceState {
    return this.records.get(nodeId)?.state ?? 'outside';
  }

  /** An operator has declared the node off, and it has not returned since. */
  isAcknowledged(nodeId: number): boolean {
    const record = this.records.get(nodeId);
    return record?.state === 'fenced' && record.lastFence?.how === 'operator';
  }

  /** See `Fencing.isPresumed`. */
  isPresumed(nodeId: number): boolean {
    const record = this.records.get(nodeId);
    return record?.state === 'fenced' && record.run === 0 && record.lastFence?.how === 'watchdog';
  }

  /** No node may take work yet. */
  get awaitsStartup(): boolean {
    return !this.isStarted || this.cases.some(([, { reason }]) => reason === 'startup');
  }

  /** See `Fencing.isProvisional`. */
  get isProvisional(): boolean {
    if (!this.awaitsStartup || this.cases.some(([, { attempt }]) => attempt !== undefined)) return false;
    return !this.history.some(({ kind }) => kind === 'failed' || kind === 'fenced');
  }

  /** See `Fencing.startupVictims`. */
  get startupVictims(): number[] {
    const isHit = ({ state, lastFence, case: one }: NodeRecord): boolean =>
      state === 'fenced' ? lastFence?.how === 'agent' : one?.attempt !== undefined;
    return [...this.records].flatMap(([nodeId, record]) => (record.run === 0 && isHit(record) ? nodeId : []));
  }

  get cases(): [nodeId: number, Case][] {
    return [...this.records].flatMap(([nodeId, record]) => (record.case ? [[nodeId, record.case]] : []));
  }

  /** Repeated failures share one entry, so that endless retries do not displace the rest. */
  remember(event: FenceEvent): FenceEvent {
    const { history } = this;
    const at = history.findLastIndex(({ nodeId }) => nodeId === event.nodeId);
    const last = history[at];
    const isRepeated = event.kind === 'failed' && last?.kind === 'failed';
    const entry = event.kind === 'failed' ? { ...event, count: isRepeated ? last.count! + 1 : 1 } : event;
    if (isRepeated) history.splice(at, 1);
    if (history.push(entry) > MAX_HISTORY) history.shift();
    return entry;
  }
}
