import type { FenceState, Timer } from 'chorale/sdk/engine';
import type { FabricPort } from 'chorale/sdk/internal';
import { unfenceNode, type Outcome } from '../agents/actions.js';
import type { AgentWork } from '../agents/agents.js';
import { metadataTimeoutOf, ownPortStatus, unfenceUsesOf, type OwnPortStatus } from '../agents/fabric.js';
import { addressOf, plugsOf } from '../agents/plugs.js';
import type { ConfiguredNode, DeviceUse } from '../configuration/types.js';
import type { Continuity } from '../node/continuity.js';
import type { Dependencies } from '../node/dependencies.js';
import type { OwnWork } from '../node/own-work.js';
import { after, fabricPortOf, hasPorts, isClosed, type PortState } from './port-state.js';
import type { FencedBy } from '../domain/state.js';

/** Fencing and probes wait no longer for a status, because another method may work while this device hangs. */
const STATUS_WAIT_MS = 10_000;
/** The interval for conditions that no event reports. */
const POLL_MS = 100;
/** The pause after a failed agent for which nothing waits. */
const REPEAT_MS = 30_000;

export interface UnfencingDependencies extends Dependencies {
  readonly work: OwnWork;
  readonly isLoadedByReload: boolean;
  /** The node has been admitted to take work, and has not resigned since. Its state in the domain is `member` before that. */
  isMember(): boolean;
  /** Ends that admission, because the port is closed or may have been. */
  resign(): void;
}

export interface Situation {
  /** This node's state in the domain. */
  readonly state: FenceState;
  /** The ring is synchronized and quorate. Otherwise this node could undo its own fencing. */
  readonly mayUnfence: boolean;
  /** Every absent member is fenced, so no fencing needs the devices. */
  readonly mayTakeOver: boolean;
  /** Undefined unless this ring has fenced every absent node of the configuration. */
  readonly absentFencedBy: readonly FencedBy[] | undefined;
}

const mayOpen = ({ mayUnfence, state }: Situation): boolean => mayUnfence && state === 'member';

/**
 * This node's fabric ports. Fabric fencing erases no memory, so the node asks for their status whenever it may have been fenced, and
 * opens a closed one only when nothing of it runs. `PortState` has the states and their transitions; this class runs the agent that
 * a state calls for.
 */
export class Unfencing {
  /** For the status: the error of the last agent or of the unfence lines, or an empty text. */
  error = '';
  private state: PortState;
  /** The inputs as they were last seen: the node's configuration, its unfence lines as JSON, and its state in the domain. */
  private readonly seen: { node?: ConfiguredNode; lines?: string; inDomain?: FenceState } = {};
  private running: { readonly action: 'metadata' | 'status' | 'on'; cancel?: () => void } | undefined;
  /** No agent starts while this timer runs. */
  private readonly pause: Timer;
  /** Causes another `update`, for the conditions that no event reports. */
  private readonly poll: Timer;
  private readonly statusDeadline: Timer;
  /** Repeats `readLines` after an agent has given no metadata. */
  private readonly reread: Timer;

  constructor(private readonly dependencies: UnfencingDependencies) {
    const { clock, quorum, changed } = dependencies;
    this.state = after.start(quorum.quorate && dependencies.isLoadedByReload);
    this.pause = clock.timer(changed);
    this.poll = clock.timer(changed);
    this.statusDeadline = clock.timer(() => {
      this.state = after.lateStatus(this.state);
      changed();
    });
    this.reread = clock.timer(() => {
      delete this.seen.node;
      changed();
    });
  }

  get port(): FabricPort {
    return fabricPortOf(this.state);
  }

  /** The node has fabric ports. */
  get isNeeded(): boolean {
    return hasPorts(this.state);
  }

  /** The node may be admitted: it has run any `on` that was due, and its port counts as open. */
  get isDone(): boolean {
    return this.port === 'open' && this.allowsWork;
  }

  /** No `on` is due. Unlike `isDone`, this stays true while the status of the port is in doubt. */
  get allowsWork(): boolean {
    return this.state.opening === 'done';
  }

  /** The domain has recorded a fencing that the port does not confirm. */
  get isFencingInDoubt(): boolean {
    return this.state.doubt.wasFenced === true && this.state.kind !== 'fenced';
  }

  get isClosed(): boolean {
    return isClosed(this.state);
  }

  /**
   * The port is known to be closed or open. A node that counts as fenced can find its port open, because a merge may bring back a
   * record from before its unfencing.
   */
  get hasStatus(): boolean {
    return this.isClosed || this.state.kind === 'open';
  }

  /** The ring or quorum has changed, so an earlier answer proves nothing. */
  doubt(continuity: Continuity, hasKeptQuorum = this.dependencies.quorum.quorate): void {
    this.state = after.change(this.state, continuity, hasKeptQuorum);
    if (!this.isNeeded || continuity === 'majority') return;
    // An `on` or a status that began before the change may have come before a fencing. Metadata does not depend on the port.
    if (this.running?.action !== 'metadata') this.cancel();
    this.pause.stop();
  }

  /** The domain has recorded a fencing of this node. */
  fenced(): void {
    this.state = after.fencing(this.state);
    this.doubt('broken');
  }

  update(situation: Situation): void {
    const { configuration, nodeId, work } = this.dependencies;
    const { state: inDomain, absentFencedBy } = situation;
    const node = configuration().nodes.find((one) => one.nodeId === nodeId);
    // Even an attempt that has failed may have closed a port.
    if (this.seen.inDomain === 'victim' && inDomain !== 'victim') this.doubt('broken');
    this.seen.inDomain = inDomain;
    // Others may be fencing this node now, and an `on` that ends after their `off` would undo that.
    if (!mayOpen(situation) && this.running?.action === 'on') this.cancel();
    if (node === undefined) return this.useLines([], '');
    if (node !== this.seen.node) this.readLines(node);
    if (!this.isNeeded) return;
    // Work that its manager no longer wants here has moved elsewhere, so the node may have been fenced before its lines were added.
    if (this.state.opening === 'added' && work.hasLeftovers) this.doubt('broken');
    const { kind, opening, doubt } = this.state;
    // Without quorum this node may have been fenced itself, so only an operator's acknowledgement counts then.
    const areOthersFenced = absentFencedBy?.some((how) => !doubt.hasLostQuorum || how === 'operator');
    // No other copy can exist then, so a device that is down must not defeat a second method, or the operator.
    if (kind === 'unknown' && opening === 'done' && mayOpen(situation) && areOthersFenced) {
      this.state = after.presumption();
      this.error = '';
    }
    if (this.running === undefined && !this.pause.running) this.startAgent(node, situation);
  }

  private startAgent(node: ConfiguredNode, situation: Situation): void {
    const { inventory, isMember, work } = this.dependencies;
    const { kind, opening, doubt } = this.state;
    // Leftovers would turn `added` into `due` (see `update`), and are known only when the start records have been read.
    if (opening === 'added' && !work.isKnown) return this.poll.start(POLL_MS);
    // `on` must not give fenced work its storage back. So either no fencing has closed the port, or the node neither has nor gets work.
    const isHarmless = (): boolean => kind === 'open' || opening === 'added' || (!isMember() && work.isIdle);
    if (opening !== 'done' && mayOpen(situation) && isHarmless())
      return this.run('on', unfenceNode(node, inventory), (outcome) => this.unfenced(node, outcome));
    // No fencing has closed an added port, so it needs no status, and only waits until `on` may run.
    if (opening === 'added') return;
    // Many devices accept only one login, so a check that nothing waits for leaves them to the fencing.
    if (doubt.change !== undefined && (doubt.change !== 'majority' || situation.mayTakeOver)) {
      this.statusDeadline.start(STATUS_WAIT_MS);
      return this.run('status', ownPortStatus(node, inventory), (status) => this.checked(node, status));
    }
    // Poll, because no event reports that this node's workloads have stopped.
    if ((opening === 'due' || situation.state === 'fenced') && situation.mayUnfence) this.poll.start(POLL_MS);
  }

  /** Finds the node's ports: those of its written unfence lines, and those whose agents ask for unfencing in their metadata. */
  private readLines(node: ConfiguredNode): void {
    this.seen.node = node;
    this.cancel();
    this.run('metadata', unfenceUsesOf(node, this.dependencies.inventory), (uses) => {
      // A string is an error, after which only the written unfence lines are known.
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
    // The comparison omits the passwords, because a replay lacks them and has to take the same decisions.
    const lines = JSON.stringify([uses.map((use) => [addressOf(use), plugsOf(use)]), problem]);
    if (lines === this.seen.lines) return;
    const { quorum, isMember } = this.dependencies;
    this.seen.lines = lines;
    this.error = problem;
    // The answer of an agent that still runs would be about the earlier ports.
    this.cancel();
    this.pause.stop();
    this.state =
      uses.length > 0 ? after.newLines(this.state, quorum.quorate, isMember()) : after.noLines(problem !== '');
  }

  private checked({ name }: ConfiguredNode, { state: answer, text }: OwnPortStatus): void {
    const { work, resign, log } = this.dependencies;
    const before = this.state;
    const node = { isMember: this.dependencies.isMember(), isIdle: work.isIdle, isActive: work.isActive };
    const { next, effect } = after.status(before, answer, node);
    this.state = next;
    // While `on` is pending, the error is that of its last attempt, which a status does not cure.
    if (before.opening === 'done') this.error = '';
    if (effect === 'repeat') this.pause.start(REPEAT_MS);
    if (effect === 'retry') this.retry(`its port has no status: ${text}`);
    if (effect === 'resign') resign();
    if (next.kind === 'unknown' && before.kind !== 'unknown' && node.isMember)
      log.log('error', `${name} cannot tell whether it is fenced, so it takes no work: ${text}`);
    if (isClosed(next) && !isClosed(before) && !node.isIdle)
      log.log(
        'warning',
        `${name} unfences itself only when none of its work, lockspaces or mounts is left: ${text || 'it counts as fenced'}`,
      );
  }

  private unfenced({ name }: ConfiguredNode, { ok, text }: Outcome): void {
    const { log } = this.dependencies;
    if (!ok) {
      if (text !== this.error) log.log('error', `unfence ${name} failed, so it takes no work: ${text}`);
      this.state = after.failedUnfencing(this.state);
      return this.retry(text);
    }
    log.log('notice', `unfence ${name} success`);
    this.state = after.unfencing();
    this.error = '';
  }

  private retry(error: string): void {
    this.error = error;
    this.pause.start(this.dependencies.configuration().retryMs);
  }

  private run<T>(action: 'metadata' | 'status' | 'on', work: AgentWork<T>, done: (result: T) => void): void {
    const running: typeof this.running = (this.running = { action });
    running.cancel = this.dependencies.agents.run(work, (result) => {
      this.running = undefined;
      this.statusDeadline.stop();
      done(result);
      // Work that needs no agent ends before `run` has returned, and so within `update`, which `changed` would enter again.
      if (running.cancel === undefined) this.poll.start(0);
      else this.dependencies.changed();
    });
  }

  private cancel(): void {
    this.running?.cancel?.();
    this.running = undefined;
  }
}
