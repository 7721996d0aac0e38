import { Fifo } from '../../../base/fifo.js';
import { isAfter } from '../../../replication/order-log/place.js';
import { AT_BEGIN } from './order-tap.js';

interface Waiting {
  readonly satellite: number;
  frame: number;
  readonly send: () => void;
}

function isPassed(frame: number, through: number): boolean {
  return frame === AT_BEGIN || !isAfter(frame, through);
}

/** Group messages go to satellites only when all members have them. This keeps the output of the other services behind those. */
export class TunnelOrder {
  /** By the satellites of a group: the frame of its last message, until that is passed on. */
  private readonly pending = new Map<ReadonlySet<number>, number>();
  private lastFrame = 0;
  private readonly waiting = new Fifo<Waiting>();
  private readonly lastOf = new Map<number, Waiting>();
  private isReleased = false;

  /** The frame after whose messages the oldest output belongs. */
  get nextFrame(): number | undefined {
    const frame = this.waiting.at(0)?.frame;
    return frame === AT_BEGIN ? undefined : frame;
  }

  recorded(satellites: ReadonlySet<number>, frame: number): void {
    if (!this.isReleased) this.pending.set(satellites, (this.lastFrame = frame));
  }

  send(satellite: number, send: () => void): void {
    if (!this.lastOf.has(satellite) && !this.hasPending(satellite)) return send();
    const output = { satellite, frame: this.lastFrame, send };
    this.waiting.push(output);
    this.lastOf.set(satellite, output);
  }

  /** The last messages of the old ring are passed on with the first chunk of the new one. */
  ringBegan(): void {
    this.lastFrame = AT_BEGIN;
    for (const satellites of this.pending.keys()) this.pending.set(satellites, AT_BEGIN);
    for (const output of this.waiting.toArray()) output.frame = AT_BEGIN;
  }

  /** The server has the messages up to this frame. */
  passed(through: number): void {
    this.isReleased = false;
    for (const [satellites, frame] of this.pending) if (isPassed(frame, through)) this.pending.delete(satellites);
    this.sendThrough(through);
  }

  /** Nothing waits until messages are passed on again. */
  release(): void {
    this.isReleased = true;
    this.pending.clear();
    this.sendThrough(this.lastFrame);
  }

  private hasPending(satellite: number): boolean {
    for (const satellites of this.pending.keys()) if (satellites.has(satellite)) return true;
    return false;
  }

  private sendThrough(frame: number): void {
    for (let next; (next = this.waiting.at(0)) !== undefined;) {
      if (!this.isReleased && !isPassed(next.frame, frame)) return;
      this.waiting.shift();
      if (this.lastOf.get(next.satellite) === next) this.lastOf.delete(next.satellite);
      next.send();
    }
  }
}
