import type { FabricPort, FenceState, Timer } from 'chorale/sdk/engine';
import { unfenceNode } from './agents/actions.js';
import type { Outcome } from './agents/actions.js';
import type { AgentWork } from './agents/agents.js';
import { metadataTimeoutOf, ownPortStatus, unfenceUsesOf } from './agents/fabric.js';
import type { OwnPortStatus } from './agents/fabric.js';
import { addressOf, plugsOf } from './agents/plugs.js';
import type { ConfiguredNode, DeviceUse } from './configuration/types.js';
import type { Continuity } from './continuity.js';
import type { Dependencies } from './dependencies.js';
import type { OwnWork } from './own-work.js';
import type { FencedBy } from './state.js';

/** Fencing and probes wait no longer for a status, because another method may work while this device hangs. */
const STATUS_WAIT_MS = 10_000;
const POLL_MS = 100;
const REPEAT_MS = 30_000;

export interface UnfencingDependencies extends Dependencies {
  readonly work: OwnWork;
  readonly isLoadedByReload: boolean;
  isMember(): boolean;
  /** The port is closed, or may have been. */
  resign(): void;
}

export interface Situation {
  /** This node's state in the domain. */
  readonly state: FenceState;
  /** The ring is synchronized and quorate. Otherwise this node could undo its own fencing. */
  readonly mayUnfence: boolean;
  readonly mayTakeOver: boolean;
  /** Undefined unless this ring has fenced every absent node of the configuration. */
  readonly absentFencedBy: readonly FencedBy[] | undefined;
}

/**
 * This node's fabric ports. Fabric fencing erases no memory, so the node asks for their status whenever it may have been fenced, and
 * opens a closed one only when nothing of it runs.
 */
export class Unfencing {
  port: FabricPort = 'checking';
  /** The node has fabric ports. */
  isNeeded = false;
  /** The error of the last agent. */
  error = '';
  /** The configuration from which `lines` was read, and those unfence lines as JSON. */
  private node: ConfiguredNode | undefined;
  private lines: string | undefined;
  /** Agents such as fence_scsi need `on` after each start, whatever their status. */
  private needsOn = true;
  /** The gravest change since the last status. */
  private unchecked: Continuity | undefined = 'broken';
  private wasFenced = false;
  private hasLostQuorum = false;
  /** The lines were added while the node was quorate. Their ports are closed without any fencing, and its work is no leftover. */
  private hasNewLines: boolean;
  private state: FenceState = 'member';
  private running: { readonly action: 'metadata' | 'status' | 'on'; cancel?: () => void } | undefined;
  private readonly pause: Timer;
  private readonly poll: Timer;
  private readonly patience: Timer;
  private readonly reread: Timer;

  constructor(private readonly dependencies: UnfencingDependencies) {
    const { clock, quorum, changed } = dependencies;
    this.hasNewLines = quorum.quorate && dependencies.isLoadedByReload;
    this.pause = clock.timer(changed);
    this.poll = clock.timer(changed);
    this.patience = clock.timer(() => {
      if (this.port === 'checking') this.port = this.unchecked === 'broken' ? 'unknown' : 'open';
      changed();
    });
    this.reread = clock.timer(() => {
      this.node = undefined;
      changed();
    });
  }

  get isDone(): boolean {
    return this.port === 'open' && !this.needsOn;
  }

  get allowsWork(): boolean {
    return !this.needsOn && !this.isClosed;
  }

  /** The domain has recorded a fencing that the port does not confirm. */
  get isFencingInDoubt(): boolean {
    return this.wasFenced && this.port !== 'fenced';
  }

  get isClosed(): boolean {
    return this.port === 'closed' || this.port === 'fenced';
  }

  /** A node that counts as fenced can find its port open: a merge may bring back a record from before its unfencing. */
  get hasStatus(): boolean {
    return this.isClosed || (this.isNeeded && this.port === 'open');
  }

  /** The ring or quorum has changed, so an earlier answer proves nothing. */
  doubt(continuity: Continuity): void {
    if (!this.isNeeded) return;
    this.hasLostQuorum ||= !this.dependencies.quorum.quorate;
    if (continuity === 'majority') return void (this.unchecked ??= continuity);
    if (this.unchecked !== 'broken') this.unchecked = continuity;
    if (continuity === 'broken') this.hasNewLines = false;
    if (this.port === 'open') this.port = 'checking';
    if (this.running?.action !== 'metadata') this.cancel();
    this.pause.stop();
  }

  fenced(): void {
    this.wasFenced = this.isNeeded || this.lines === undefined;
    this.hasNewLines = false;
    this.doubt('broken');
  }

  update({ state, mayUnfence, mayTakeOver, absentFencedBy }: Situation): void {
    const { configuration, inventory, nodeId, isMember, work } = this.dependencies;
    const node = configuration().nodes.find((one) => one.nodeId === nodeId);
    // Even an attempt that has failed may have closed a port.
    if (state !== this.state && this.state === 'victim') this.doubt('broken');
    this.state = state;
    const mayOpen = mayUnfence && state === 'member';
    if (!mayOpen && this.running?.action === 'on') this.cancel();
    if (node === undefined) return this.useLines([], '');
    if (node !== this.node) this.readLines(node);
    if (this.isNeeded && this.needsOn && this.hasNewLines && work.hasLeftovers) this.doubt('broken');
    if (this.port === 'unknown' && mayOpen && !this.needsOn && absentFencedBy?.length) {
      // No other copy can exist now, so a device that is down must not defeat a second method, or the operator.
      if (!this.hasLostQuorum || absentFencedBy.includes('operator')) this.presumeOpen();
    }
    if (!this.isNeeded || this.running !== undefined || this.pause.running) return;
    if (this.hasNewLines && !work.isKnown) return this.poll.start(POLL_MS);
    const isHarmless = (): boolean => this.port === 'open' || this.hasNewLines || (!isMember() && work.isIdle);
    if (this.needsOn && mayOpen && isHarmless())
      return this.run('on', unfenceNode(node, inventory), (outcome) => this.unfenced(node, outcome));
    if (this.hasNewLines) return;
    // Many devices accept only one login, so a check that nothing waits for leaves them to the fencing.
    if (this.unchecked !== undefined && (this.unchecked !== 'majority' || mayTakeOver)) {
      this.patience.start(STATUS_WAIT_MS);
      return this.run('status', ownPortStatus(node, inventory), (status) => this.checked(node, status));
    }
    // The end of the work has no notice.
    if ((this.needsOn || state === 'fenced') && mayUnfence) this.poll.start(POLL_MS);
  }

  private readLines(node: ConfiguredNode): void {
    this.node = node;
    this.cancel();
    this.run('metadata', unfenceUsesOf(node, this.dependencies.inventory), (uses) => {
      if (typeof uses !== 'string') return this.useLines(uses, '');
      const { inventory, isMember } = this.dependencies;
      const timeout = metadataTimeoutOf(node, inventory);
      if (node.unfenceProblem === undefined)
        this.reread.start(timeout === undefined || isMember() ? REPEAT_MS : POLL_MS);
      // A member has been admitted with the earlier lines, and a new device counts only once it has evidence.
      if (timeout !== undefined && isMember()) return;
      // An agent that is not installed is no obstacle: only the other nodes need that of this node's power switch.
      this.useLines(node.unfence, node.unfenceProblem ?? timeout ?? '');
    });
  }

  private useLines(uses: readonly DeviceUse[], problem: string): void {
    // Without the passwords, which a replay lacks.
    const lines = JSON.stringify([uses.map((use) => [addressOf(use), plugsOf(use)]), problem]);
    if (lines === this.lines) return;
    const { quorum, isMember } = this.dependencies;
    if (this.lines !== undefined) this.hasNewLines = this.port === 'open' && quorum.quorate && isMember();
    this.lines = lines;
    this.error = problem;
    this.isNeeded = uses.length > 0;
    this.needsOn = this.isNeeded || problem !== '';
    this.pause.stop();
    if (!this.isNeeded || this.hasNewLines) this.opened();
    else this.doubt('broken');
  }

  private checked({ name }: ConfiguredNode, { state, text }: OwnPortStatus): void {
    const { isMember, work, resign, log } = this.dependencies;
    const isUnanswered = state === 'error' || state === 'unsupported';
    const wasOpen = this.unchecked !== 'broken' && (this.port === 'open' || this.port === 'checking');
    if (!this.needsOn) this.error = '';
    // The port counts as open, and is asked for until the device answers.
    if (state === 'error' && wasOpen && !this.needsOn) {
      this.presumeOpen();
      return this.pause.start(REPEAT_MS);
    }
    // The managers may have written its work off, so that stops even with an open port.
    const isWrittenOff = state === 'on' && this.wasFenced && work.isActive;
    if (!isWrittenOff && (isUnanswered ? wasOpen : state !== 'off')) return this.opened();
    if (state === 'error' && !this.wasFenced && !this.isClosed) {
      if (this.port !== 'unknown' && isMember())
        log.log('error', `${name} cannot tell whether it is fenced, so it takes no work: ${text}`);
      this.port = 'unknown';
      this.needsOn ||= !isMember();
      return this.retry(`its port has no status: ${text}`);
    }
    // Without a status, work that has never lost quorum goes on, but the member's list no longer counts.
    const keepsWork =
      state === 'unsupported' && !this.wasFenced && !this.needsOn && !this.hasLostQuorum && !work.isIdle;
    resign();
    if (keepsWork) return this.opened();
    if (!this.isClosed && !work.isIdle)
      log.log(
        'warning',
        `${name} unfences itself only when none of its work, lockspaces or mounts is left: ${text || 'it counts as fenced'}`,
      );
    this.port = this.wasFenced && !isWrittenOff ? 'fenced' : 'closed';
    this.needsOn = true;
    this.unchecked = undefined;
  }

  private unfenced({ name }: ConfiguredNode, { ok, text }: Outcome): void {
    const { log } = this.dependencies;
    if (!ok) {
      if (text !== this.error) log.log('error', `unfence ${name} failed, so it takes no work: ${text}`);
      if (this.port === 'checking') this.port = 'unknown';
      return this.retry(text);
    }
    log.log('notice', `unfence ${name} success`);
    this.needsOn = this.hasNewLines = false;
    this.error = '';
    this.opened();
  }

  private presumeOpen(): void {
    this.opened();
    this.error = '';
    this.unchecked = 'majority';
  }

  private opened(): void {
    this.port = 'open';
    this.unchecked = undefined;
    this.wasFenced = this.hasLostQuorum = false;
  }

  private retry(error: string): void {
    this.error = error;
    this.pause.start(this.dependencies.configuration().retryMs);
  }

  private run<T>(action: 'metadata' | 'status' | 'on', work: AgentWork<T>, done: (result: T) => void): void {
    const running: typeof this.running = (this.running = { action });
    running.cancel = this.dependencies.agents.run(work, (result) => {
      this.running = undefined;
      this.patience.stop();
      done(result);
      // Work that needs no agent ends within `update`.
      if (running.cancel === undefined) this.poll.start(0);
      else this.dependencies.changed();
    });
  }

  private cancel(): void {
    this.running?.cancel?.();
    this.running = undefined;
  }
}
