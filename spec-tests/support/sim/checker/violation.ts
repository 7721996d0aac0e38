import { messageName, processName, type Ending, type History } from './history.js';
import type { Analysis, Epoch } from './epochs.js';

/** A property that a run violated. */
export interface Violation {
  /** The property's number in the definition of extended virtual synchrony, and its name. */
  readonly property: string;
  /** A description that names the processes, the message and the ring. */
  readonly text: string;
  /** Virtual time in milliseconds. */
  readonly at: number;
}

/** The input of a property check. */
export interface CheckContext {
  readonly history: History;
  readonly analysis: Analysis;
  /** Missing if the run was aborted, so that liveness cannot be checked. */
  readonly ending: Ending | undefined;
}

/** A property, separately checked and reported. */
export interface Property {
  /** For example `1.4 no duplication`. */
  readonly name: string;
  check(context: CheckContext, report: Report): void;
}

/** Records a violation. Returns false when enough have been recorded for this property. */
export type Report = (at: number, text: string) => boolean;

/** Formats processes, messages and times for reports. */
export class Names {
  constructor(private readonly history: History) {}

  process(index: number): string {
    return `node ${processName(this.history.processes[index]!)}`;
  }

  nodeId(process: number): number {
    return this.history.processes[process]!.nodeId;
  }

  message(index: number): string {
    return messageName(this.history, index);
  }

  /** The time of the epoch's delivery with this index. */
  timeOf(epoch: Epoch, place: number): number {
    const { regular, late } = epoch;
    const index = place < regular.length ? regular[place]! : late[place - regular.length]!;
    return this.history.events[index]!.at;
  }

  at(index: number): string {
    return `${this.history.events[index]!.at.toFixed(2)} ms`;
  }
}
