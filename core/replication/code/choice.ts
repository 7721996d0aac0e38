import type { Condition } from '../../base/conditions.js';
import { nodeList, type NodeNames } from '../../base/node-list.js';
import type { CodeFailure, CodeName, CodeVerdict, PluginCode } from '../../host/contract/plugin-code.js';
import { REPLICATION } from '../conditions.js';
import type { CodeStanding } from '../messages.proto.js';

type Member = CodeStanding & { readonly node: number };

/** The refusal of a call that has come too late for the old code. */
export const SWITCHING = 'the nodes are switching to other code; try again';

/** Each hello and each report repeats the text of a failure. */
const MAX_PROBLEM_LENGTH = 300;

export function standingOf(code: PluginCode, servedAt: number): CodeStanding {
  const { running, supersededBy, offered, left, rejected } = code;
  return {
    ...(supersededBy === undefined && { running }),
    ...(offered && { offered }),
    ...(left && { left }),
    ...(rejected && { failed: { ...rejected, problem: rejected.problem.slice(0, MAX_PROBLEM_LENGTH) } }),
    revision: supersededBy ?? running.revision,
    servedAt,
    isForeign: false,
    isLeaving: false,
    hasLostState: false,
  };
}

/** The code that serves among some members. All of them compute the same choice. */
export class CodeChoice {
  /** Undefined if no member has the code of the latest deployment. */
  readonly code: CodeName | undefined;

  private constructor(private readonly members: readonly Member[]) {
    this.code = choose(members);
  }

  /** Undefined if a member announces no code. */
  static of(standings: Iterable<readonly [node: number, standing: CodeStanding | undefined]>): CodeChoice | undefined {
    const members: Member[] = [];
    for (const [node, standing] of standings) {
      if (standing === undefined) return undefined;
      members.push({ ...standing, node });
    }
    return new CodeChoice(members.sort((a, b) => a.node - b.node));
  }

  /** The members that have to replace their engines. */
  get switching(): number[] {
    return this.members.map(({ node }) => node).filter((node) => this.has(node) && !this.runs(node));
  }

  /** The old code, while one of the members that have served last has yet to leave it. */
  get closing(): CodeName | undefined {
    const latest = Math.max(1, ...this.members.map(({ servedAt }) => servedAt));
    return this.members.find(({ node, servedAt }) => servedAt === latest && this.switching.includes(node))?.running;
  }

  /** Whether the chosen code has failed on half of the members, or more. */
  get hasFailedOnHalf(): boolean {
    const { members, code } = this;
    return code !== undefined && 2 * members.filter(({ failed }) => failed?.id === code.id).length >= members.length;
  }

  runs(node: number): boolean {
    return this.code !== undefined && this.member(node)?.running?.id === this.code.id;
  }

  has(node: number): boolean {
    return this.runs(node) || (this.code !== undefined && this.member(node)?.offered?.id === this.code.id);
  }

  /** How the code that this node runs has failed on another member, if it has. */
  failureFor(nodeId: number): CodeFailure | undefined {
    const { running } = this.member(nodeId)!;
    return running && this.members.find(({ failed }) => failed?.id === running.id)?.failed;
  }

  /** The warning about the members that stand by, if there are any. */
  difference(name: string, names: NodeNames): Condition | undefined {
    const { code } = this;
    const lacking = this.members.filter(({ node }) => !this.has(node));
    if (lacking.length === 0) return undefined;
    const nodes = nodeList(
      lacking.map(({ node }) => node),
      names,
    );
    if (code === undefined || this.members.some(({ revision, running }) => revision > 0 || running === undefined))
      return REPLICATION.raise('plugin-code-missing', { name, nodes });
    const others = [...new Set(lacking.map(({ running }) => describeCode(running!)))].join(' and ');
    return REPLICATION.raise('plugin-code-differs', { name, code: describeCode(code), nodes, others });
  }

  verdictFor(nodeId: number, name: string, names: NodeNames): CodeVerdict {
    const difference = this.difference(name, names);
    const { offered } = this.member(nodeId)!;
    const waitingOffer = offered?.id === this.code?.id ? undefined : offered?.id;
    return {
      refusal: this.has(nodeId) ? undefined : difference!.text,
      waitingOffer,
      conditions: [difference, this.unfinishedUpgrade(name, names)].filter((one) => one !== undefined),
    };
  }

  /** A deployment needs no warning, because the members make their offers by themselves. */
  private unfinishedUpgrade(name: string, names: NodeNames): Condition | undefined {
    const next = this.members.find(({ offered }) => offered?.revision === 0 && offered.id !== this.code?.id)?.offered;
    if (next === undefined || this.code === undefined) return undefined;
    const nodes = nodeList(
      this.members.filter((one) => wantedBy(one)?.id !== next.id).map(({ node }) => node),
      names,
    );
    const codes = { code: describeCode(this.code), next: describeCode(next) };
    return REPLICATION.raise('plugin-upgrade-unfinished', { name, ...codes, nodes });
  }

  private member(nodeId: number): Member | undefined {
    return this.members.find(({ node }) => node === nodeId);
  }
}

function choose(members: readonly Member[]): CodeName | undefined {
  // A foreign state needs the snapshot of a member that has the right one, and only that member's code can write it.
  const sound = members.some(({ servedAt }) => servedAt > 0) ? members.filter(({ isForeign }) => !isForeign) : members;
  const latest = Math.max(...sound.map(({ revision }) => revision));
  const current = sound.filter(({ revision }) => revision === latest);
  const voters = current.every(({ isLeaving }) => isLeaving) ? current : current.filter(({ isLeaving }) => !isLeaving);
  const wanted = wantedBy(voters[0]!);
  if (wanted !== undefined && voters.every((one) => wantedBy(one)?.id === wanted.id)) return wanted;
  const count = ({ id }: CodeName): number =>
    voters.filter(({ running, offered }) => running?.id === id || offered?.id === id).length;
  const candidates = voters.filter(({ running }) => running !== undefined);
  // Members that have missed a switch must not undo it, because their code may drop a part of the new state.
  const isLeft = ({ running }: Member): number => Number(voters.some(({ left }) => left === running!.id));
  return candidates.sort(
    (a, b) => isLeft(a) - isLeft(b) || count(b.running!) - count(a.running!) || b.servedAt - a.servedAt,
  )[0]?.running;
}

function wantedBy({ offered, running }: CodeStanding): CodeName | undefined {
  return offered ?? running;
}

function describeCode({ id, version }: CodeName): string {
  return id === '' ? `version ${version}` : `version ${version} (${id.slice(0, 12)})`;
}
