import { samePosition, type WidePosition } from './wire.js';

/** Members that are at the same position. */
export interface Cohort {
  position: WidePosition;
  /** In ascending order. */
  nodes: readonly number[];
}

const NOBODY: readonly number[] = [];

/** The position of every member of a ring, which all of them track. There is one cohort, except for a moment after nodes have joined. */
export class Cohorts {
  all: Cohort[] = [];

  reset(positions: ReadonlyMap<number, WidePosition>): void {
    this.all = [];
    for (const [nodeId, position] of positions) this.add([nodeId], position);
  }

  at(position: WidePosition): Cohort | undefined {
    for (const cohort of this.all) if (samePosition(cohort.position, position)) return cohort;
    return undefined;
  }

  of(nodeId: number): Cohort | undefined {
    for (const cohort of this.all) if (cohort.nodes.includes(nodeId)) return cohort;
    return undefined;
  }

  /** Moves the members at a position, or those of them that `moves` selects. Returns them. */
  move(from: WidePosition, to: WidePosition, moves?: (nodeId: number) => boolean): readonly number[] {
    const cohort = this.at(from);
    if (cohort === undefined) return NOBODY;
    if (moves === undefined && this.all.length === 1) {
      cohort.position = to;
      return cohort.nodes;
    }
    const moved = cohort.nodes.filter((nodeId) => moves?.(nodeId) ?? true);
    cohort.nodes = cohort.nodes.filter((nodeId) => !moved.includes(nodeId));
    if (cohort.nodes.length === 0) this.all = this.all.filter((other) => other !== cohort);
    if (moved.length > 0) this.add(moved, to);
    return moved;
  }

  private add(nodes: readonly number[], position: WidePosition): void {
    const cohort = this.at(position);
    if (cohort === undefined) this.all.push({ position, nodes });
    else cohort.nodes = [...cohort.nodes, ...nodes].sort((a, b) => a - b);
  }
}
