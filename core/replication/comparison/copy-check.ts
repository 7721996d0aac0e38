import type { Condition } from '../../base/conditions.js';
import { formatRingId, type RingId } from '../../base/ring.js';
import { isThirdPartyId } from '../../base/service-table.js';
import type { RepairOptions } from '../../host/contract/durability.js';
import type { CopyComparisons } from '../../host/contract/in-memory-replica.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { SaError } from '../../client/protocol/ais/error.js';
import { codeName } from '../durable/operations.js';
import type { Expiries } from '../expiries.js';
import type { Chunk, Divergence, Hello } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import type { TransferResult } from '../state-transfer.js';
import { MemoryComparisons } from './memory-comparisons.js';
import { Merging } from './merging.js';
import type { Reaction, RepairDone } from './reaction.js';
import { Stopping } from './stopping.js';
import type { Answer } from './verdict.js';

export interface CopyCheckListener {
  /** See `MemoryComparisonsOptions`. */
  mayCompare(): boolean;
  mayLag(): boolean;
  multicast(content: Pick<Chunk, 'comparison' | 'choice'>): void;
  /** Some member has stopped serving. */
  diverged(): void;
  /** This node's state serves again, as it is. */
  chosen(): void;
}

/** Connects the comparisons of a state in memory, and the service's reaction to a difference, to its rings and its messages. */
export class CopyCheck<S> implements CopyComparisons {
  /** Of the plugin. */
  private version = '';
  readonly operations: number[] = [];
  /** A service has one of these two reactions. */
  private readonly stopping: Stopping | undefined;
  private readonly merging: Merging | undefined;
  private readonly reaction: Reaction;
  private readonly comparisons: MemoryComparisons<S>;
  /** From the end of a ring's transfer until the next synchronization. */
  private ring: RingId | undefined;
  /** See `Answer`. */
  private isCopy = false;

  /** @param knowsQuorum the engine has `requireQuorum`, as those of Chorale's own services do that keep data for their clients */
  constructor(
    private readonly context: PluginContext,
    private readonly engine: EnginePort<S>,
    expiries: Expiries,
    knowsQuorum: boolean,
    private readonly listener: CopyCheckListener,
  ) {
    const ringSeq = (): number => this.ring?.seq ?? 0;
    this.comparisons = new MemoryComparisons({
      context,
      engine,
      expiries,
      mayCompare: () => listener.mayCompare(),
      mayLag: () => listener.mayLag(),
      isCopy: () => this.isCopy,
      send: (comparison) => listener.multicast({ comparison: { ...comparison, ringSeq: ringSeq() } }),
      compared: (answers) => this.compared(answers),
    });
    if (knowsQuorum || isThirdPartyId(engine.id))
      this.reaction = this.stopping = new Stopping(context, engine, {
        sendChoice: (node) => listener.multicast({ choice: { ringSeq: ringSeq(), node } }),
        chosen: () => listener.chosen(),
      });
    else this.reaction = this.merging = new Merging(context, engine.name);
  }

  useVersion(version: string): void {
    this.version = version;
  }

  get hasDiverged(): boolean {
    return this.reaction.hasDiverged;
  }

  get conditions(): Condition[] {
    return this.reaction.conditions;
  }

  /** Set while this node refuses its clients, and sends nothing that it derives from its state. */
  get divergence(): Divergence | undefined {
    return this.stopping?.own;
  }

  get hello(): Pick<Hello, 'code' | 'divergence' | 'settled'> {
    const { version, operations, divergence } = this;
    const code = codeName({ version, generation: this.engine.generation, operations, calls: [] });
    return { code, settled: this.stopping?.members.settled ?? [], ...(divergence && { divergence }) };
  }

  /** See `Stopping.keepers`. */
  get keepers(): number[] {
    return this.stopping?.keepers ?? [...this.engine.participants().keys()];
  }

  isStopped(node: number): boolean {
    return this.stopping?.members.byNode.has(node) === true;
  }

  /** Throws an SaError while this node refuses its clients. */
  checkServing(): void {
    if (this.divergence !== undefined) throw new SaError('ERR_TRY_AGAIN', this.stopping!.refusal!);
  }

  /** See `Stopping.delayed`. */
  afterNotice(send: () => void): void {
    this.stopping!.afterNotice(send);
  }

  /** The engine begins with a state that has diverged. */
  inherit(divergence: Divergence): void {
    if (this.stopping !== undefined) this.stopping.own = divergence;
  }

  get isReading(): boolean {
    return this.comparisons.isReading;
  }

  changed(): void {
    this.comparisons.changed();
  }

  proceed(): void {
    this.comparisons.proceed();
  }

  /** Returns what this node adds to its lineage. */
  transferBegins(): string {
    this.ring = undefined;
    this.comparisons.endRing();
    return this.merging?.takeLineageSuffix() ?? '';
  }

  transferEnded({ ringId, participants, hellos, branches, generation }: TransferResult<S>): void {
    this.ring = ringId;
    this.stopping?.transferEnded(hellos, branches.length > 0);
    const codes = new Map<number, string>();
    for (const node of participants.keys()) {
      const { code } = hellos.get(node)!;
      if (code !== undefined && !this.isStopped(node)) codes.set(node, code);
    }
    this.comparisons.beginRing(codes, generation);
    if (codes.size < 2) this.merging?.isAlone();
  }

  /** The engine has the result of the last transfer. `isCopy`: that is another member's state. */
  adopted(hasState: boolean, isCopy: boolean): void {
    // A state that the operator has chosen has this node's vote.
    if (isCopy) this.isCopy = this.divergence === undefined;
    this.stopping?.adopted();
    if (hasState) this.changed();
    this.proceed();
  }

  engineStopped(node: number): void {
    this.comparisons.remove(node);
  }

  /** Call it in order with the operations. The send queue outlasts a ring, so messages of earlier ones still arrive. */
  receive({ comparison, choice }: Chunk, sender: number): void {
    if ((comparison ?? choice)!.ringSeq !== this.ring?.seq) return;
    if (comparison !== undefined) this.comparisons.receive(comparison, sender);
    else this.stopping?.onChoice(choice!.node, sender);
  }

  repair(options: RepairOptions, done: RepairDone): void {
    if (this.ring === undefined) done('the ring is forming; try again');
    else this.reaction.repair(options, done);
  }

  private compared(answers: readonly Answer[]): void {
    const { nodeId } = this.context;
    this.reaction.compared(answers, `${formatRingId(this.ring!)}/${answers[0]?.digest ?? 0}`);
    if (!this.isStopped(nodeId)) this.isCopy = false;
    const stopped = answers.filter(({ node }) => this.isStopped(node));
    for (const { node } of stopped) this.comparisons.remove(node);
    if (stopped.length > 0) this.listener.diverged();
  }
}
