import type { InstallEvent } from './history.js';
import { Names, type Property } from './violation.js';

/** A node's ring, and its quorum state as its clients see it. */
interface Side {
  install: InstallEvent | undefined;
  quorate: boolean;
  /** The time at which it last resumed after a pause, during which its clients cannot be notified. */
  awakeAt: number;
}

/** The time that a resumed node may need to process what happened during its pause. */
const RESUME_MS = 100;

/**
 * No split brain: as their clients see it, nodes of different rings are never both quorate for longer than failure detection takes.
 * Rings are different if at least one lacks the other node. Nodes in the middle of a change to a common ring are on the same side.
 */
export function oneQuorateSide(detectionMs: number): Property {
  return {
    name: 'quorum: one quorate side',
    check({ history }, report) {
      const names = new Names(history);
      const sides = history.processes.map((): Side => ({ install: undefined, quorate: false, awakeAt: -Infinity }));
      /** By pair of processes: the time since which both are quorate on different rings. */
      const since = new Map<string, number>();
      const areApart = (a: number, b: number): boolean => {
        const [one, other] = [sides[a]!, sides[b]!];
        if (!one.quorate || !other.quorate) return false;
        if (one.install === undefined || other.install === undefined || one.install.ring === other.install.ring)
          return false;
        return !one.install.members.includes(names.nodeId(b)) || !other.install.members.includes(names.nodeId(a));
      };
      const allowed = (a: number, b: number, began: number): number =>
        Math.max(began + detectionMs, Math.max(sides[a]!.awakeAt, sides[b]!.awakeAt) + RESUME_MS);
      const update = (process: number, now: number): boolean => {
        for (const { index } of history.processes) {
          if (index === process || names.nodeId(index) === names.nodeId(process)) continue;
          const [a, b] = index < process ? [index, process] : [process, index];
          const pair = `${a} ${b}`;
          const began = since.get(pair);
          if (areApart(a, b)) {
            if (began === undefined) since.set(pair, now);
            continue;
          }
          since.delete(pair);
          if (began === undefined || now <= allowed(a, b, began)) continue;
          const text =
            `${names.process(a)} and ${names.process(b)} were quorate in different rings for ${(now - began).toFixed(0)} ms; ` +
            `a loss is noticed within ${detectionMs.toFixed(0)} ms`;
          if (!report(began, text)) return false;
        }
        return true;
      };
      for (const event of history.events) {
        if (event.kind === 'note' || event.kind === 'deliver' || event.kind === 'queue' || event.kind === 'mark')
          continue;
        const side = sides[event.process]!;
        if (event.kind === 'regular') side.install = event;
        else if (event.kind === 'quorum') side.quorate = event.quorate;
        else if (event.kind === 'still') side.awakeAt = Infinity;
        else if (event.kind === 'awake') side.awakeAt = event.at;
        else if (event.kind === 'crash' || event.kind === 'leave') side.quorate = false;
        if (!update(event.process, event.at)) return;
      }
      const end = history.events.at(-1)?.at ?? 0;
      for (const [pair, began] of since) {
        const [a, b] = pair.split(' ').map(Number);
        if (end <= allowed(a!, b!, began)) continue;
        const text = `${names.process(a!)} and ${names.process(b!)} are quorate in different rings in the end, since ${began.toFixed(0)} ms`;
        if (!report(began, text)) return;
      }
    },
  };
}
