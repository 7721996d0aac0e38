import { latestRing, type QuorateRing } from '../branch-order.js';
import type { Hello } from '../messages.proto.js';
import type { JoinRoles, Participant } from './result.js';

/** The lineage of an engine that has no state. */
export const NO_STATE = '';

/**
 * The hellos of one ring. They are ordered messages, so all members have the same ones at the same position, and each can compute a
 * decision from them without a further message.
 */
export class Hellos {
  /** In the order of delivery. */
  readonly byNode = new Map<number, Hello>();

  get all(): Hello[] {
    return [...this.byNode.values()];
  }

  get participants(): Map<number, Participant> {
    return new Map(this.ascending.map(([node, { run, announcement }]) => [node, { run, announcement }]));
  }

  /** The newest generation of the service's rules that all senders know. */
  get generation(): number {
    return Math.min(...this.all.map(({ generation }) => generation));
  }

  get nodesByLineage(): Map<string, number[]> {
    const lineages = new Map<string, number[]>();
    for (const [node, { lineage }] of this.byNode) lineages.set(lineage, [...(lineages.get(lineage) ?? []), node]);
    return lineages;
  }

  /** The donor's clients wait while it copies its state, so the holder with the fewest clients is chosen. */
  get joinRoles(): JoinRoles {
    const holders = this.ascending.filter(([, { lineage }]) => lineage !== NO_STATE);
    const [donor] = holders.sort(([, one], [, other]) => one.clients - other.clients)[0]!;
    return { donor, joiners: this.membersOf(NO_STATE).map(([node]) => node) };
  }

  lineageOf(node: number): string {
    return this.byNode.get(node)?.lineage ?? NO_STATE;
  }

  membersOf(lineage: string): [node: number, hello: Hello][] {
    return this.ascending.filter(([, hello]) => hello.lineage === lineage);
  }

  nodesOutside(lineage: string): Set<number> {
    return new Set([...this.byNode.keys()].filter((node) => this.lineageOf(node) !== lineage));
  }

  /** From here on, the node counts as one that has announced no state. */
  discardStateOf(node: number): void {
    this.byNode.set(node, { ...this.byNode.get(node)!, lineage: NO_STATE });
  }

  private get ascending(): [node: number, hello: Hello][] {
    return [...this.byNode].sort(([a], [b]) => a - b);
  }
}

/** The last ring on which the state of one of these senders was quorate. */
export function lastQuorateOf(hellos: readonly Hello[]): QuorateRing | undefined {
  return latestRing(
    hellos.map(({ quorateSeq: seq, quorateMembers: members }) => (seq === 0 ? undefined : { seq, members })),
  );
}

export function earliest(times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
