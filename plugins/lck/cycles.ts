import { LockMode } from './protocol.js';
import type { Resource } from './resource.js';

/** A wait-for graph. Its numbered vertices are processes and positions in the lock queues. */
class Graph {
  readonly edges: number[][] = [];
  private readonly processes = new Map<string, number>();

  place(...edges: readonly number[]): number {
    return this.edges.push([...edges]) - 1;
  }

  process(name: string): number {
    const number = this.processes.get(name) ?? this.place();
    this.processes.set(name, number);
    return number;
  }

  get inCycles(): Set<string> {
    const sizes = componentSizes(this.edges);
    return new Set([...this.processes].filter(([, number]) => sizes[number]! > 1).map(([name]) => name));
  }
}

/**
 * Finds the processes that may be deadlocked: all that are, and few others. Runs in time linear in the number of locks, whereas
 * `closesCycle` takes that long for each request.
 *
 * Requests that can be granted together share one queue position. Each position waits for the previous one, and so for all earlier
 * ones.
 */
export function inCycles(resources: Iterable<Resource>): Set<string> {
  const graph = new Graph();
  for (const { granted, queue } of resources) {
    if (queue.size === 0) continue;
    let before = graph.place();
    for (const { process, orphan } of granted) if (!orphan) graph.edges[before]!.push(graph.process(process));
    let together: readonly [mode: number, process: string] | undefined;
    let next = graph.place(before);
    for (const { mode, process } of queue) {
      const isWithLast = together?.[0] === mode && (mode === LockMode.PR || together[1] === process);
      if (together !== undefined && !isWithLast) {
        before = next;
        next = graph.place(before);
      }
      together = [mode, process];
      const number = graph.process(process);
      graph.edges[number]!.push(before);
      graph.edges[next]!.push(number);
    }
  }
  return graph.inCycles;
}

/** The size of each vertex's strongly connected component (Tarjan's algorithm). */
function componentSizes(edges: readonly (readonly number[])[]): Uint32Array {
  const sizes = new Uint32Array(edges.length);
  /** The discovery index of each vertex, starting at 1; `earliest` is its low-link. */
  const seen = new Uint32Array(edges.length);
  const earliest = new Uint32Array(edges.length);
  const followed = new Uint32Array(edges.length);
  const open: number[] = [];
  let count = 0;
  for (let start = 0; start < edges.length; start++) {
    if (seen[start] !== 0) continue;
    const path = [start];
    for (let at = path.at(-1); at !== undefined; at = path.at(-1)) {
      if (seen[at] === 0) {
        seen[at] = earliest[at] = ++count;
        open.push(at);
      }
      const next = edges[at]![followed[at]!++];
      if (next !== undefined) {
        if (seen[next] === 0) path.push(next);
        else if (sizes[next] === 0) earliest[at] = Math.min(earliest[at]!, seen[next]!);
        continue;
      }
      path.pop();
      const from = path.at(-1);
      if (from !== undefined) earliest[from] = Math.min(earliest[from]!, earliest[at]!);
      if (earliest[at] !== seen[at]) continue;
      const component = open.splice(open.lastIndexOf(at));
      for (const one of component) sizes[one] = component.length;
    }
  }
  return sizes;
}
