import type { LeftoverReport } from './messages.proto.js';
import type { Component, Group } from './model/entities.js';
import { isEmptyReport } from './node/leftover-report.js';

export interface NodeLeftovers extends LeftoverReport {
  /** The node's name in the cluster. */
  readonly host: string;
  /** The components that ran when its engine ended, until the next one has reported. */
  readonly assigned: readonly string[];
  /** The node has been fenced since it ran them, so they delay only its own return. */
  readonly isFenced: boolean;
}

export interface FailedLeftovers {
  readonly nodeId: number;
  readonly host: string;
  readonly components: readonly string[];
}

const NONE = { host: '', groups: [], failed: [], assigned: [], isPartial: false, isFenced: false };

/**
 * The part of the replicated state that lists what nodes may have active outside their assignments. An SG assigns nothing while a node
 * has such a leftover of it, or has yet to report whether it has.
 */
export class Leftovers {
  readonly nodes: Map<number, NodeLeftovers>;

  constructor(entries: Iterable<readonly [number, NodeLeftovers]> = []) {
    this.nodes = new Map(entries);
  }

  /** The nodes that SGs may be waiting for. */
  get holders(): number[] {
    return [...this.nodes].flatMap(([node, { isFenced }]) => (isFenced ? [] : node));
  }

  /** The leftovers whose stop has failed, and those that no engine is left to stop. */
  failures(hasEngine: (node: number) => boolean): FailedLeftovers[] {
    return [...this.nodes].flatMap(([nodeId, { host, failed, assigned, isFenced }]) => {
      if (isFenced && !hasEngine(nodeId)) return [];
      const components = failed.length > 0 || hasEngine(nodeId) ? failed : assigned;
      return components.length === 0 ? [] : { nodeId, host, components };
    });
  }

  blocks(group: Group): boolean {
    for (const [id, { host, groups, isPartial, isFenced }] of this.nodes) {
      if (isFenced) continue;
      if (groups.includes(group.name)) return true;
      // A new file may have taken the SG away from the node.
      if (isPartial && (!group.state.begun || group.units.some(({ node }) => node.isOn(id, host)))) return true;
    }
    return false;
  }

  /** Whether there is more against the node than a missing report. */
  isKnown(node: number): boolean {
    const { groups, failed } = this.nodes.get(node) ?? NONE;
    return groups.length + failed.length > 0;
  }

  /** A member does not serve, and has to report. */
  expect(node: number, host: string): void {
    this.change(node, { host, isPartial: true });
  }

  /** A node's engine has ended while these components ran. */
  abandoned(node: number, host: string, components: readonly Component[]): void {
    if (components.length === 0) return;
    const groups = new Set([...(this.nodes.get(node)?.groups ?? []), ...components.map(({ unit }) => unit.group.name)]);
    this.change(node, { host, groups: [...groups], assigned: components.map(({ name }) => name) });
  }

  /** An absent node keeps just these SGs. */
  keep(node: number, host: string, groups: readonly Group[]): void {
    if (groups.length === 0) this.nodes.delete(node);
    else this.change(node, { host, groups: groups.map(({ name }) => name), isPartial: false });
  }

  reported(node: number, host: string, report: LeftoverReport): void {
    if (isEmptyReport(report)) this.nodes.delete(node);
    else this.change(node, { ...report, host, assigned: [] });
  }

  fenced(node: number): void {
    this.change(node, { groups: [], assigned: [], isFenced: true });
  }

  private change(node: number, changes: Partial<NodeLeftovers>): void {
    this.nodes.set(node, { ...NONE, ...this.nodes.get(node), ...changes });
  }
}
