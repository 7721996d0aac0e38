import { NO_NAMES, nodeList } from '../../base/node-list.js';
import { hasNodelists } from '../../migrations/log-rules/epoch-rules.js';
import type { Code, Member } from './messages.proto.js';
import type { EpochStart } from './wire.js';

/** The nodes that may have to apply the log. Unanimous voters are only the members that are ready, and say nothing about the others. */
function listedNodes({ members, voters }: EpochStart): number[] {
  return [...new Set([...voters.nodes, ...members.flatMap(({ nodelist }) => nodelist?.nodes ?? [])])];
}

/** The same for a replicated rule. */
export function agreedNodes(start: EpochStart): number[] {
  return hasNodelists(start) ? listedNodes(start) : start.voters.nodes;
}

/** The listed nodes that are not members of an epoch, as they were last seen. */
export function absentNodes(start: EpochStart, before: readonly Member[]): Member[] {
  const listed = listedNodes(start);
  const isAbsent = ({ node }: Member): boolean =>
    listed.includes(node) && !start.members.some((member) => member.node === node);
  return before.filter(isAbsent);
}

/** `Operations` as an engine sees it. */
export interface AgreedOperations {
  readonly own: { operations: number[]; calls: number[] };
  /** The reason for which the operation may not be logged, if there is one. */
  refusal(kind: 'operations' | 'calls', id: number): string | undefined;
  /** The members and absent listed nodes that lack one of this node's operations, ascending. */
  nodesWithout(kind: 'operations' | 'calls', id: number): number[];
  /** Whether that node has this change or command, and this one does not. */
  isOnlyOn(node: number, call: number): boolean;
}

/** Keeps an operation out of the log while a node that would have to apply it lacks it. */
export class Operations implements AgreedOperations {
  readonly own: Code;
  /** The nodes that are known to lack some operation. */
  private others: readonly Member[] = [];
  private nodes: readonly Member[] = [];

  constructor(
    private readonly service: string,
    generation: number,
  ) {
    this.own = { version: '', generation, operations: [], calls: [], marksTime: true, keepsOrder: true };
  }

  /** @param areAlike the epoch names a plugin's code, so a node with other code will not apply its entries to a state that serves */
  epochBegan(nodes: readonly Member[], areAlike = false): void {
    const hasAll = ({ operations, calls }: Code): boolean =>
      this.own.operations.every((id) => operations.includes(id)) && this.own.calls.every((id) => calls.includes(id));
    this.nodes = nodes;
    // An absent node of release 0.7.0 would apply them.
    this.others = nodes.filter(({ code }) => code !== undefined && !hasAll(code) && !(areAlike && code.keepsOrder));
  }

  isOnlyOn(node: number, call: number): boolean {
    if (this.own.calls.includes(call)) return false;
    for (const member of this.nodes) if (member.node === node) return member.code?.calls.includes(call) === true;
    return false;
  }

  /**
   * The members and absent listed nodes that lack this generation, as they were last seen. Undefined before the first epoch.
   * @param expected these nodes count too if they were never seen
   */
  nodesBefore(generation: number, expected: readonly number[] = []): number[] | undefined {
    if (this.nodes.length === 0) return undefined;
    const unseen = expected.filter((one) => !this.nodes.some(({ node }) => node === one));
    return [...this.nodes.flatMap(({ node, code }) => ((code?.generation ?? 0) < generation ? node : [])), ...unseen];
  }

  refusal(kind: 'operations' | 'calls', id: number): string | undefined {
    return this.others.length > 0 && this.own[kind].includes(id) ? this.explain(kind, id) : undefined;
  }

  nodesWithout(kind: 'operations' | 'calls', id: number): number[] {
    return this.others.flatMap(({ node, code }) => (code![kind].includes(id) ? [] : node)).sort((a, b) => a - b);
  }

  private explain(kind: 'operations' | 'calls', id: number): string | undefined {
    const lacking = this.nodesWithout(kind, id);
    if (lacking.length === 0) return undefined;
    return `operation ${id} of service ${this.service} is missing on ${nodeList(lacking, NO_NAMES)}: upgrade the plugin there`;
  }
}

/** Equal for engines that are expected to serialize a state to the same records. */
export function codeName({ version, generation, operations, calls }: Code): string {
  return `version ${version} (generation ${generation}, ${operations.length + calls.length} operations)`;
}
