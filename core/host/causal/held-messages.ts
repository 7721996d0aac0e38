import { Fifo } from '../../base/fifo.js';
import type { LogPositions } from './stamp.js';
import type { Passage, WaitStart, Waits } from './waits.js';

/** With more than this waiting, all is delivered. The ring has no way to slow the senders down for one receiver. */
export const MAX_HELD_BYTES = 16 * 1024 * 1024;
/** The estimated memory of a held message without its bytes. */
const MESSAGE_BYTES = 512;

type Held = { readonly frame: number; readonly bytes: number } & (
  | { readonly deliver: () => void }
  | { readonly logs: LogPositions; readonly start: WaitStart }
);

/** The ring's messages that follow a stamp which this node has not reached. All services share the queue, and so keep one order. */
export class HeldMessages {
  /** A new message has to join the queue. */
  isHolding = false;
  /** The frame of the message that is being delivered from the queue. */
  currentFrame: number | undefined;
  private readonly queue = new Fifo<Held>();
  private bytes = 0;
  private readonly attempt = (): boolean => this.deliver(true);

  /** @param waitOrApply see `CausalOrder`. Without a start, the message always proceeds */
  constructor(
    private readonly waits: Waits,
    private readonly waitOrApply: (logs: LogPositions, start: WaitStart | undefined) => Passage,
  ) {}

  get oldestFrame(): number | undefined {
    return this.currentFrame ?? this.queue.at(0)?.frame;
  }

  addStamp(frame: number, logs: LogPositions): void {
    const { start } = this.waits;
    if (this.isHolding || this.waitOrApply(logs, start) === 'wait')
      this.add({ frame, bytes: MESSAGE_BYTES, logs, start });
  }

  addMessage(frame: number, length: number, deliver: () => void): void {
    this.add({ frame, bytes: MESSAGE_BYTES + length, deliver });
    if (length > 0 && this.bytes > MAX_HELD_BYTES) this.deliverAll();
  }

  deliverAll(): void {
    if (this.currentFrame === undefined) this.deliver(false);
  }

  private add(held: Held): void {
    this.queue.push(held);
    this.bytes += held.bytes;
    this.isHolding = true;
    this.waits.add(this.attempt);
  }

  private deliver(mayWait: boolean): boolean {
    for (let next; (next = this.queue.at(0)) !== undefined;) {
      if ('logs' in next && this.waitOrApply(next.logs, mayWait ? next.start : undefined) === 'wait') return false;
      this.queue.shift();
      this.bytes -= next.bytes;
      this.currentFrame = next.frame;
      if ('deliver' in next) next.deliver();
      this.currentFrame = undefined;
      this.waits.wake();
    }
    this.isHolding = false;
    return true;
  }
}
