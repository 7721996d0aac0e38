import type { NodeNames } from '../../base/node-list.js';
import type { Divergence, Hello } from '../messages.proto.js';
import { NO_STATE } from '../transfer/hellos.js';
import { differenceOf, verdictOf, type Answer } from './verdict.js';

/** A node that returns with an older dispute opens it again, which needs the operator but loses nothing. */
const MAX_SETTLED = 16;
const NO_DISPUTE = '';

/**
 * The members whose copies of a state in memory do not serve. It changes only with ordered messages, so all members have the same one.
 *
 * A transfer takes equal lineages for equal states, and merges the others, either of which would hide a difference. So a diverged member
 * announces no state, and neither sends nor takes one. Its hello has its `Divergence` instead, until the operator has chosen.
 */
export class DivergedMembers {
  byNode = new Map<number, Divergence>();
  /** The ids of the last disputes in which the operator has chosen. */
  settled: string[] = [];

  /** @param id names the dispute, if there is one */
  compared(answers: readonly Answer[], id: string, names: NodeNames): void {
    for (const code of new Set(answers.map((answer) => answer.code))) {
      const verdict = verdictOf(answers, code, answers.length);
      const { groups, majority } = verdict;
      if (groups.length < 2) continue;
      const cause = differenceOf(verdict, names);
      // A member with other code has the state of an unknown side, so it takes part in a dispute.
      for (const { node, digest, code: own } of answers) {
        if (majority !== undefined && (own !== code || digest === undefined || majority.includes(node))) continue;
        const isEqual = (other: Answer): boolean =>
          other.node === node || (digest !== undefined && other.digest === digest);
        const side = answers.filter(isEqual).map((other) => other.node);
        this.byNode.set(node, { cause, dispute: majority === undefined ? id : NO_DISPUTE, side, takes: false });
      }
    }
  }

  /** A transfer has ended. Unless it has brought a state that may serve, no member does: an empty or an older one would lose writes. */
  transferEnded(hellos: ReadonlyMap<number, Hello>, hasState: boolean): void {
    const all = [...hellos.values()];
    this.settle(all.flatMap(({ settled }) => settled));
    const known = all.flatMap(({ divergence }) => divergence ?? []);
    const isOpen = ({ dispute }: Divergence): boolean => dispute !== NO_DISPUTE && !this.settled.includes(dispute);
    const obstacle = known.find(isOpen) ?? (hasState ? undefined : known[0]);
    this.byNode = new Map();
    for (const [node, { divergence, lineage, code }] of hellos) {
      if (divergence !== undefined) {
        if (obstacle !== undefined || !divergence.takes) this.byNode.set(node, divergence);
      } else if (obstacle !== undefined && code !== undefined) {
        const side = [...hellos].flatMap(([other, hello]) =>
          lineage !== NO_STATE && hello.lineage === lineage ? other : [],
        );
        this.byNode.set(node, { ...obstacle, side, takes: side.length === 0 });
      }
    }
  }

  /** The state of `chosen` serves from now on. The requester takes it, like the members that have an equal one. */
  choose(chosen: number, requester: number): void {
    const { side } = this.byNode.get(chosen)!;
    this.settleAll();
    this.byNode.delete(chosen);
    for (const [node, divergence] of this.byNode)
      if (node === requester || side.includes(node)) this.byNode.set(node, { ...divergence, takes: true });
  }

  settleAll(): void {
    this.settle([...this.byNode.values()].map(({ dispute }) => dispute));
  }

  private settle(ids: readonly string[]): void {
    const added = ids.filter((id) => id !== NO_DISPUTE);
    this.settled = [...new Set([...added, ...this.settled])].slice(0, MAX_SETTLED);
  }
}
