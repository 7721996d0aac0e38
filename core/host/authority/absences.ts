import type { Clock } from '../../base/clock.js';
import type { Fencing } from '../../base/fencing.js';
import { KNOWN_GROUPS } from '../../base/known-groups.js';
import type { RingContact } from '../../base/ring.js';
import type { AbsentNodes, QuorumRules, StopProof } from '../contract/durability.js';

export interface AbsenceSources {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly contact: RingContact;
  rules(): QuorumRules;
  fencing(): Fencing | undefined;
  /** The nodes with a process in this CPG group. */
  nodesIn(group: string): readonly number[];
}

interface Absence {
  /** The node was on this node's ring until then at least. Undefined if it has never been. */
  readonly since?: number;
  proof?: StopProof;
}

/** Collects the proofs that absent nodes have stopped. A proof ends when its node is on the ring again. */
export class Absences implements AbsentNodes {
  private members: readonly number[] = [];
  private readonly absent = new Map<number, Absence>();
  /** This node may have been fenced while it ran, so the other one may have gone on before this one fenced it in turn. */
  private mayBeFenced = false;
  private watched: Fencing | undefined;
  /** `canFence` is costly, so its answer is kept until the fence service reports a change. */
  private hasDevices: boolean | undefined;

  constructor(private readonly sources: AbsenceSources) {}

  get hasFencer(): boolean {
    return this.hasOwnFencer || this.hasOtherFencer;
  }

  get endsWithFencing(): boolean {
    const { fencing } = this;
    return fencing?.canFence?.(this.sources.nodeId) === true && !fencing.hasFabricPorts && !this.hasOtherFencer;
  }

  proofOf(node: number): StopProof | undefined {
    if (this.members.includes(node)) return undefined;
    const { fencing, sources } = this;
    const recorded = this.absent.get(node)?.proof;
    if (recorded !== undefined) return recorded;
    if (fencing?.stateOf(node) !== 'fenced') return sources.rules().isFenced?.(node) ? 'fencing' : undefined;
    if (fencing.isAcknowledged?.(node)) return 'operator';
    return this.mayBeFenced || (fencing.fabricPort ?? 'open') !== 'open' ? undefined : 'fencing';
  }

  /** The nodes that have left without a proof, each with the time until which it was a member. */
  unexplained(): [node: number, since: number][] {
    return [...this.absent].flatMap(([node, { since, proof }]) =>
      proof || since === undefined ? [] : [[node, since]],
    );
  }

  /** Returns false if the node is on the ring. */
  record(node: number, proof: StopProof): boolean {
    if (this.members.includes(node)) return false;
    this.absent.set(node, { ...this.absent.get(node), proof });
    return true;
  }

  /** These nodes are on the ring, or are all that is left of it. */
  membersChanged(members: readonly number[]): void {
    const since = this.sources.contact.confirmedAt();
    for (const node of this.members) if (!members.includes(node)) this.absent.set(node, { since });
    for (const node of members) this.absent.delete(node);
    this.members = members;
  }

  /** The members have compared their logs, so this node knows whether another one has gone on. */
  synchronized(): void {
    if (this.members.length > 1) this.mayBeFenced = false;
  }

  private get hasOwnFencer(): boolean {
    const { fencing } = this;
    if (fencing === undefined) return false;
    const nodes = (): number[] => [...this.members, ...this.sources.rules().votes.keys()];
    return (this.hasDevices ??= nodes().some((node) => fencing.canFence?.(node) !== false));
  }

  private get hasOtherFencer(): boolean {
    return [KNOWN_GROUPS.pacemakerFencer, KNOWN_GROUPS.fenced].some((group) => this.sources.nodesIn(group).length > 0);
  }

  private get fencing(): Fencing | undefined {
    const fencing = this.sources.fencing();
    if (fencing === this.watched) return fencing;
    this.watched = fencing;
    this.hasDevices = undefined;
    fencing?.watch?.(() => {
      this.hasDevices = undefined;
      if (this.members.length === 1 && fencing.isExcluded) this.mayBeFenced = true;
    });
    return fencing;
  }
}
