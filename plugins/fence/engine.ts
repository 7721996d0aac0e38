import { LATER, ReplicatedEngine, formatRingId, runOfOwner } from 'chorale/sdk/engine';
import type {
  Activation,
  Branch,
  Client,
  Configuration,
  FenceState,
  Fencing,
  Files,
  Machine,
  OrderedContext,
  OwnerId,
  PluginContext,
  Processes,
  ReplyTo,
} from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { Nothing, Operation } from 'chorale/sdk/library';
import { checkNode, listPorts, unfenceNode } from './agents/actions.js';
import { Agents } from './agents/agents.js';
import type { ConfigurationSource, ConfiguredNode, FenceConfiguration } from './configuration/types.js';
import { DeviceMonitor } from './device-monitor.js';
import { Domain } from './domain.js';
import type { Cause } from './domain.js';
import { logLineOf } from './event-text.js';
import { Executor } from './executor.js';
import { Announcement } from './messages.proto.js';
import { NodeOperations, Operations, SERVICE, event } from './operations.js';
import { otherFencersOf } from './other-fencers.js';
import { DomainState } from './state.js';
import type { FenceEvent } from './state.js';
import { statusOf } from './status.js';
import type { FenceStatus } from './status.js';
import { Unfencing } from './unfencing.js';

/** It starts before the services that wait for it, and stops after them. */
const PRIORITY = 8;
/** Quorum changes without a notice to engines. It is polled quickly while it is awaited or agents run. */
const BUSY_POLL_MS = 10;
const IDLE_POLL_MS = 500;
/** An entry in one of these is a lockspace or a mount that outlives the daemon. */
const KERNEL_STATE = ['/sys/kernel/dlm', '/sys/fs/gfs', '/sys/fs/gfs2'];
const OPEN_TO_ALL: readonly number[] = [Operations.status.id, Operations.history.id, Operations.follow.id];
const MAX_TEXT_LENGTH = 1000;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The fence service. `Domain` has the replicated rules; this class connects them to the ring, the clients and this node's agents. */
export class FenceEngine extends ReplicatedEngine<DomainState> implements Fencing {
  private configuration: FenceConfiguration;
  private readonly agents: Agents;
  private readonly executor: Executor;
  private readonly unfencing: Unfencing;
  private readonly monitor: DeviceMonitor;
  private readonly followers = new Set<OwnerId>();
  private readonly poll = this.clock.timer(() => this.update());
  private readonly reload = this.clock.timer(() => this.reloaded());
  /** The domain of the last synchronized ring. */
  private domain: Domain | undefined;
  private ringChange: Configuration | undefined;
  /** Nodes whose fencing this node has demanded on this ring. */
  private readonly demanded = new Set<number>();
  /** Callers whose requests were on the losing side of the last merge. */
  private dropped: ReplyTo[] = [];
  private wantsToJoin = true;
  private hasServed = false;
  private isPrepared = false;
  private isIsolated = false;
  private whenLeft: (() => void) | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly source: ConfigurationSource,
  ) {
    super(context, { ...SERVICE, priority: PRIORITY, catchUp: false }, new DomainState());
    this.configuration = source.read();
    const { clock, log, nodeId } = this;
    const configuration = (): FenceConfiguration => this.configuration;
    const agents = new Agents(context.capability<Processes>('processes'), clock, () => configuration().agentTimeoutMs);
    const common = { nodeId, clock, log, agents, configuration };
    this.agents = agents;
    this.executor = new Executor({
      ...common,
      quorum: context.quorum,
      confirm: (message) => this.command(NodeOperations.confirm, message),
      begin: (message) => this.command(NodeOperations.begin, message),
      result: (message) => this.command(NodeOperations.result, message),
    });
    this.unfencing = new Unfencing({ ...common, changed: () => this.update() });
    this.monitor = new DeviceMonitor({
      ...common,
      errorOf: (device) => this.state.deviceErrors.get(device) ?? '',
      report: (message) => this.command(NodeOperations.monitored, message),
    });
    this.serveNodes();
    this.serveRequests();
    this.serveQueries();
    this.serveDeviceActions();
  }

  // Fencing

  stateOf(nodeId: number): FenceState {
    const state = this.state.stateOf(nodeId);
    // A state that is no longer updated must release no work.
    const isStale = this.isIsolated || this.ring.synchronizing;
    return isStale && nodeId !== this.nodeId ? 'victim' : state;
  }

  get mayStartWork(): boolean {
    const { state } = this;
    if (this.isIsolated || !state.isStarted || !this.unfencing.isDone) return false;
    return state.stateOf(this.nodeId) === 'member' && !state.cases.some(([, { reason }]) => reason === 'startup');
  }

  get isExcluded(): boolean {
    return this.state.stateOf(this.nodeId) === 'fenced';
  }

  demand(nodeId: number): void {
    const { domain } = this;
    if (domain === undefined || this.stateOf(nodeId) !== 'outside' || this.demanded.has(nodeId)) return;
    this.demanded.add(nodeId);
    this.command(NodeOperations.demand, { ring: domain.ring, node: nodeId });
  }

  // For the monitoring

  get status(): FenceStatus {
    const { nodeId, state, domain, configuration, mayStartWork } = this;
    return statusOf({
      ...{ nodeId, state, domain, configuration, mayStartWork },
      quorate: this.context.quorum.quorate,
      unfenceError: this.unfencing.error,
      otherFencers: otherFencersOf(this.context),
      waitMsOf: (victim, one) => this.executor.waitMsOf(victim, one),
    });
  }

  get history(): readonly FenceEvent[] {
    return this.state.history;
  }

  dump(): unknown {
    return { ...this.status, history: this.history };
  }

  // ServiceEngine

  start(): void {
    // A reload that loads this service creates it before the new keys are in place.
    this.configuration = this.source.read();
    this.logProblems();
    this.source.follow(() => this.reload.start(0));
    this.agents.prepare(() => {
      this.isPrepared = true;
      this.update();
    });
  }

  ringLeft(): void {
    this.update();
  }

  configurationChanged(configuration: Configuration): void {
    this.ringChange = configuration;
    this.executor.setDomain(undefined);
    this.update();
  }

  prepareStop(done: () => void): void {
    if (this.domain === undefined || !this.leave()) return done();
    this.whenLeft = done;
  }

  override stop(): void {
    // An unloaded plugin has had no `prepareStop`.
    if (this.wantsToJoin && !this.hasKernelState) this.leave();
    super.stop();
  }

  isolated(): void {
    this.isIsolated = true;
  }

  // ReplicatedEngine

  protected override allow({ uid }: Client, operation: number): void {
    if (OPEN_TO_ALL.includes(operation)) return;
    if (uid !== 0 && uid !== this.context.capability<Machine>('machine').userId())
      throw new SaError('ERR_ACCESS', 'this operation requires root or the user that the daemon runs as');
    if (operation === Operations.fence.id && !this.context.quorum.quorate)
      throw new SaError('ERR_FAILED_OPERATION', 'this node is not quorate, and fences no other: use a node that is');
  }

  protected override announcement(): Uint8Array {
    return Announcement.encode({
      joined: this.wantsToJoin,
      served: this.hasServed,
      hasKernelState: this.hasKernelState,
    });
  }

  protected override stage(): DomainState {
    return new DomainState();
  }

  protected override snapshot(state: DomainState): Iterable<Uint8Array> {
    return [encoder.encode(state.encode())];
  }

  protected override load(stage: DomainState, record: Uint8Array): void {
    Object.assign(stage, DomainState.decode(decoder.decode(record)));
  }

  /** The side that was quorate last has decided. What the others saw as failures were their own isolation. */
  protected override merge([first, ...others]: readonly Branch<DomainState>[]): DomainState {
    const { state } = first!;
    const waiters = others.flatMap((other) => other.state.cases.flatMap(([, one]) => one.waiters));
    const kept = new Set(state.cases.flatMap(([, one]) => one.waiters.map(({ owner, call }) => `${owner}#${call}`)));
    this.dropped = waiters.filter(({ owner, call }) => !kept.has(`${owner}#${call}`));
    return state;
  }

  protected override activated({ ringId, participants }: Activation): void {
    const nodes = new Map(
      [...participants].map(([nodeId, { run, announcement }]) => [
        nodeId,
        { run, ...Announcement.decode(announcement) },
      ]),
    );
    const { members } = this.ringChange!;
    // Each side of a merge sees other nodes join, so the states decide.
    const hasJoins = members.some((nodeId) => this.state.records.get(nodeId)?.run !== (nodes.get(nodeId)?.run ?? 0));
    this.domain = new Domain(this.state, formatRingId(ringId), members, nodes, {
      event: (happened) => this.publish(happened),
      answer: (to, error) =>
        error === undefined ? this.reply(to, Operations.fence, {}) : this.refuse(to, 'ERR_FAILED_OPERATION', error),
    });
    for (const to of this.dropped.splice(0)) this.refuse(to, 'ERR_TRY_AGAIN', 'this node has lost quorum; ask again');
    this.demanded.clear();
    this.domain.install(hasJoins, this.localCause);
    this.executor.setDomain(this.domain);
    this.update();
  }

  protected override nodeStopped(nodeId: number): void {
    // The synchronization that is running will find the engine gone.
    if (this.ring.synchronizing) return;
    this.domain?.engineStopped(nodeId, this.localCause);
    this.update();
  }

  protected override ownersGone(isGone: (owner: OwnerId) => boolean): void {
    for (const [, one] of this.state.cases) one.waiters = one.waiters.filter(({ owner }) => !isGone(owner));
  }

  protected override clientGone(owner: OwnerId): void {
    this.followers.delete(owner);
  }

  private serveNodes(): void {
    const isOwn = ({ reporter }: Cause): boolean => reporter === this.nodeId;
    this.fromNodes(NodeOperations.confirm, ({ ring, startup }, domain, cause) => {
      if (ring !== domain.ring) return;
      domain.confirm(startup, cause);
      if (isOwn(cause)) this.executor.confirmed();
    });
    this.fromNodes(NodeOperations.begin, ({ ring, node, caseId }, domain, cause, { owner, sequence }) => {
      if (ring !== domain.ring) return;
      domain.begin(node, caseId, { id: sequence, executor: cause.reporter, run: runOfOwner(owner) });
      if (isOwn(cause)) this.executor.began(node);
    });
    this.fromNodes(NodeOperations.result, (result, domain, cause) =>
      domain.finish(result.node, result.attempt, { ...result, text: result.text.slice(0, MAX_TEXT_LENGTH) }, cause),
    );
    this.fromNodes(NodeOperations.demand, ({ ring, node }, domain, _cause, { sequence }) => {
      if (ring === domain.ring) domain.demand(node, `${ring}#${sequence}`);
    });
    this.fromNodes(NodeOperations.membership, ({ joined }, domain, cause) => {
      domain.setJoined(cause.reporter, joined, cause);
      if (isOwn(cause) && !joined) this.whenLeft?.();
    });
    this.fromNodes(NodeOperations.readmit, (_nothing, domain, cause) => domain.readmit(cause.reporter, cause));
    this.fromNodes(NodeOperations.monitored, ({ device, error }) => {
      if (error === '') this.state.deviceErrors.delete(device);
      else this.state.deviceErrors.set(device, error);
      if (error === '') this.log.log('notice', `fence device ${device} works again`);
      else this.log.log('error', `fence device ${device} fails: ${error}. See "chorale fence check"`);
    });
  }

  private serveRequests(): void {
    this.change(Operations.fence, ({ node, by, sinceMs }, domain, cause, { owner, call, sequence }) => {
      const record = this.state.records.get(node);
      if (sinceMs !== undefined) {
        const isDown = record?.state === 'fenced' && !domain.members.includes(node);
        if (isDown || (record?.lastFence?.timeMs ?? -Infinity) >= sinceMs) return {};
      }
      if (!domain.executors.some((executor) => executor !== node))
        throw new SaError('ERR_FAILED_OPERATION', 'no other member of the fence domain could run the agent');
      domain.request(node, by.slice(0, MAX_TEXT_LENGTH), { owner, call }, `${domain.ring}#${sequence}`, cause);
      return LATER;
    });
    this.change(Operations.acknowledge, ({ node, by }, domain, cause) => {
      if (this.state.stateOf(node) !== 'victim')
        throw new SaError('ERR_NOT_EXIST', 'the node is not waiting to be fenced: see "chorale fence status"');
      domain.fenced(node, 'operator', `acknowledged by ${by.slice(0, MAX_TEXT_LENGTH)}`, cause);
      return {};
    });
  }

  private serveQueries(): void {
    this.serveLocal(Operations.status, () => ({ json: JSON.stringify(this.status) }));
    this.serveLocal(Operations.history, () => ({ json: JSON.stringify(this.history) }));
    this.serveLocal(Operations.follow, (_nothing, { owner }) => {
      this.followers.add(owner);
      return {};
    });
  }

  /** These run agents on the caller's node. */
  private serveDeviceActions(): void {
    this.serveLocal(Operations.check, ({ name }, to) => {
      this.agents.run(checkNode(this.nodeNamed(name)), (ports) =>
        this.reply(to, Operations.check, { json: JSON.stringify(ports) }),
      );
      return LATER;
    });
    this.serveLocal(Operations.ports, ({ name }, to) => {
      const device = this.configuration.devices.find((one) => one.name === name);
      if (device === undefined) throw new SaError('ERR_NOT_EXIST', `there is no fence device "${name}"`);
      this.agents.run(listPorts(device), (ports) => {
        if (typeof ports === 'string') this.refuse(to, 'ERR_FAILED_OPERATION', ports);
        else this.reply(to, Operations.ports, { json: JSON.stringify(ports) });
      });
      return LATER;
    });
    this.serveLocal(Operations.unfence, ({ name }, to) => {
      const node = this.nodeNamed(name);
      const isOwn = node.nodeId === this.nodeId;
      const state = this.state.stateOf(node.nodeId);
      if (!this.context.quorum.quorate) throw new SaError('ERR_FAILED_OPERATION', 'this node is not quorate');
      // Its work may have moved, and it may still write.
      if (state === 'victim' || (state === 'fenced' && !isOwn))
        throw new SaError(
          'ERR_BAD_OPERATION',
          `${name} is ${state === 'victim' ? 'being ' : ''}fenced: restart it, and it unfences itself`,
        );
      this.agents.run(unfenceNode(node), ({ ok, text }) => {
        if (!ok) return this.refuse(to, 'ERR_FAILED_OPERATION', text);
        if (isOwn) this.command(NodeOperations.readmit, {});
        this.reply(to, Operations.unfence, {});
      });
      return LATER;
    });
  }

  /** Serves an ordered operation that changes the domain. */
  private change<Q>(
    operation: Operation<Q, Nothing>,
    handle: (request: Q, domain: Domain, cause: Cause, context: OrderedContext) => Nothing | typeof LATER,
  ): void {
    this.serve(operation, (request, context) => {
      const cause = { reporter: context.node, timeMs: Number(context.time / 1_000_000n) };
      const reply = handle(request, this.domain!, cause, context);
      this.update();
      return reply;
    });
  }

  private fromNodes<Q>(
    operation: Operation<Q, Nothing>,
    handle: (request: Q, domain: Domain, cause: Cause, context: OrderedContext) => void,
  ): void {
    this.change(operation, (request, domain, cause, context) => {
      if (!context.owner.endsWith('.0')) throw new SaError('ERR_BAD_OPERATION', 'only nodes may send this operation');
      handle(request, domain, cause, context);
      return LATER;
    });
  }

  /** Carries out this node's part. */
  private update(): void {
    const { quorate } = this.context.quorum;
    const { state, domain, nodeId } = this;
    const isMember = domain !== undefined && state.stateOf(nodeId) === 'member';
    this.executor.update();
    if (this.isExcluded) this.unfencing.isDone = false;
    this.unfencing.update(this.isPrepared && quorate && isMember && state.isStarted);
    this.monitor.update(this.isPrepared && quorate && domain?.executors[0] === nodeId);
    this.hasServed ||= quorate && this.mayStartWork;
    const isBusy = quorate ? state.cases.some(([, one]) => one.attempt !== undefined) : this.ring.synchronizing;
    this.poll.start(isBusy ? BUSY_POLL_MS : IDLE_POLL_MS, isBusy ? 0 : IDLE_POLL_MS / 2);
  }

  /** Leaves the fence domain. Returns false if the node must stay, because others have to fence it if it goes away. */
  private leave(): boolean {
    if (this.hasKernelState) {
      this.log.log('warning', 'This node has DLM lockspaces or GFS2 mounts, and is fenced if it leaves the ring');
      return false;
    }
    this.wantsToJoin = false;
    this.command(NodeOperations.membership, { joined: false });
    return true;
  }

  private reloaded(): void {
    this.configuration = this.source.read();
    this.logProblems();
    this.monitor.restart();
    this.update();
  }

  private logProblems(): void {
    for (const problem of this.configuration.problems) this.log.log('error', problem);
  }

  private publish(happened: FenceEvent): void {
    const json = JSON.stringify(happened);
    for (const follower of this.followers) this.notify(follower, event, { json });
    const { name = `${happened.nodeId}` } =
      this.configuration.nodes.find((one) => one.nodeId === happened.nodeId) ?? {};
    const line = logLineOf(happened, name);
    if (line !== undefined) this.log.log(...line);
  }

  private nodeNamed(name: string): ConfiguredNode {
    const node = this.configuration.nodes.find((one) => one.name === name);
    if (node === undefined) throw new SaError('ERR_NOT_EXIST', `the configuration has no node "${name}"`);
    return node;
  }

  /** For changes that no message causes. Only the history has their time, so it may differ between nodes. */
  private get localCause(): Cause {
    return {
      reporter: this.participants.keys().next().value ?? this.nodeId,
      timeMs: Number(this.machine.epochNs() / 1_000_000n),
    };
  }

  private get hasKernelState(): boolean {
    const files = this.context.capability<Files>('files');
    return KERNEL_STATE.some((directory) => (files.list?.(directory) ?? []).length > 0);
  }
}
