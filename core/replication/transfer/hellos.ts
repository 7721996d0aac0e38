import { latestRing, type QuorateRing } from '../branch-order.js';
import { CodeChoice } from '../code/choice.js';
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
    const { serving } = this;
    const members = this.ascending.filter(([node]) => serving.has(node));
    return new Map(members.map(([node, { run, announcement }]) => [node, { run, announcement }]));
  }

  /** The newest generation of the service's rules that all senders know. */
  get generation(): number {
    const serving = [...this.serving].map((node) => this.byNode.get(node)!);
    return Math.min(...(serving.length > 0 ? serving : this.all).map(({ generation }) => generation));
  }

  get codeChoice(): CodeChoice | undefined {
    return CodeChoice.of(Array.from(this.byNode, ([node, { codeStanding }]) => [node, codeStanding]));
  }

  /** The senders that do not stand by. */
  get serving(): Set<number> {
    const { codeChoice } = this;
    return new Set([...this.byNode.keys()].filter((node) => codeChoice?.has(node) !== false));
  }

  get nodesByLineage(): Map<string, number[]> {
    const lineages = new Map<string, number[]>();
    for (const [node, { lineage }] of this.byNode) lineages.set(lineage, [...(lineages.get(lineage) ?? []), node]);
    return lineages;
  }

  /** The donor's clients wait while it copies its state, so the holder with the fewest clients is chosen. */
  get joinRoles(): JoinRoles | undefined {
    const { serving } = this;
    const holders = this.ascending.filter(([node, { lineage }]) => lineage !== NO_STATE && serving.has(node));
    const [donor] = holders.sort(([, one], [, other]) => one.clients - other.clients)[0]!;
    const joiners = this.membersOf(NO_STATE).flatMap(([node]) => (serving.has(node) ? node : []));
    return joiners.length > 0 ? { donor, joiners } : undefined;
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
