import { BELOW_WRAP, nextNumber } from 'chorale/sdk/internal';
import { SaError, badHandle, timeoutMs, type SaTime } from 'chorale/sdk/library';
import { capacityOf, messageOf, tooSmall, type MessageBuffer, type ReceivedMessage, type Taken } from './message.js';
import type { TakeReply } from './messages.proto.js';

/** The result of saMsgMessageGet. */
export interface MessageGetResult {
  readonly message: ReceivedMessage;
  /** When it was sent, on the clock of the sender's node. */
  readonly sendTime: SaTime;
  /** For `messageReply`; 0n: the sender waits for no reply. */
  readonly senderId: bigint;
  /**
   * Present only if true: a previous reader may have received the message. It has exited without confirming it, or was lost with its
   * node and may run in another partition.
   */
  readonly redelivered?: true;
}

/** Input and output of a `wait` that can return the message itself. */
export interface Delivery {
  /** The size of the caller's buffer in bytes; undefined means unlimited. */
  readonly capacity: number | undefined;
  /** The message, already dequeued. If absent, the caller must take it. */
  taken?: TakeReply | undefined;
}

/** The service operations that a reader needs. */
export interface ReadPort {
  /** Starts a timer and returns a function that cancels it. */
  after(milliseconds: number, run: () => void): () => void;
  /** Resolves to true when a message is available; to false if `poll` finds none, or after `unwait`. */
  wait(wait: number, poll: boolean, delivery?: Delivery): Promise<boolean>;
  /** `delivers`: the service may already be dequeuing a message for this call, which then still arrives. */
  unwait(wait: number, delivers?: boolean): void;
  /** Used when the service leaves dequeuing to the client, as it does under ring back-pressure. */
  take(capacity: number | undefined): Promise<TakeReply>;
  /** Reports that a message has not reached the program yet. */
  hold(message: Taken): void;
  /** Confirms, without a reply, that the program has received a message. Returns false if that cannot be sent now. */
  got(message: Taken): boolean;
  /** Confirms a held message, or one that `take` has returned. Resolves when all nodes have the confirmation. */
  confirm(message: Taken): Promise<void>;
}

/** A dequeued message that has not reached the program yet. */
interface Kept {
  readonly message: Taken;
  /** The queue retains the message until it is confirmed. */
  readonly confirms: boolean;
  /** The message came in the reply to `wait`, so `got` can confirm it. */
  readonly delivered: boolean;
  /** The service knows that the program has not received the message. */
  held: boolean;
}

type End = 'cancelled' | 'closed' | 'overdue';

/** The outcome of a request: a message was added to `kept`, none is available, the buffer is too small, or an error. */
type Answer = 'came' | 'none' | { readonly needed: number } | { readonly error: Error };

/** A pending `messageGet` call. */
interface Getter {
  end: End | undefined;
  /** The number of the call's outstanding request, or 0 if it relies on the requests of other calls. */
  wait: number;
  answer: Answer | undefined;
  /** The call was woken and has not resumed yet. */
  isAwake: boolean;
  wake: () => void;
}

/**
 * The `messageGet` calls on one open queue. Each requests a message, which all nodes dequeue when one is available. Dequeued messages
 * pass through one local FIFO, so a message whose call has timed out goes to the next call, in order. No more messages are requested
 * than calls are waiting.
 */
export class MessageGets {
  /** The messages in `kept` return to the queue, so the program must not get them. */
  isRevoked = false;
  private readonly kept: Kept[] = [];
  /** The number of calls whose message is in `kept` and that are about to resume. */
  private coming = 0;
  private readonly getters = new Set<Getter>();
  /** The outstanding requests, by their numbers. */
  private readonly asked = new Map<number, Promise<unknown>>();
  private readonly confirmations = new Set<Promise<unknown>>();
  private lastWait = BELOW_WRAP;

  constructor(private readonly port: ReadPort) {}

  /** Whether a message must still be confirmed or returned to the service. */
  get holds(): boolean {
    return this.kept.length > 0 || this.asked.size > 0 || this.confirmations.size > 0;
  }

  async get(timeout: SaTime, buffer: MessageBuffer | null | undefined): Promise<MessageGetResult> {
    const { capacity } = capacityOf(buffer);
    const limitMs = timeoutMs(timeout);
    const getter: Getter = { end: undefined, wait: 0, answer: undefined, isAwake: false, wake: () => undefined };
    const stop =
      limitMs === 0 || limitMs === Infinity ? undefined : this.port.after(limitMs, () => end(getter, 'overdue'));
    this.getters.add(getter);
    try {
      return await this.next(getter, limitMs === 0, capacity, buffer);
    } finally {
      this.getters.delete(getter);
      stop?.();
      if (this.kept.length > this.coming) this.wakeNext();
    }
  }

  /** Ends the pending calls. Returns false if there are none. */
  interrupt(how: 'cancelled' | 'closed'): boolean {
    for (const getter of this.getters) end(getter, how);
    return this.getters.size > 0;
  }

  /** Resolves when all outstanding requests and confirmations have completed. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.asked.values(), ...this.confirmations]);
  }

  /** Waits for outstanding requests, then removes and returns the messages that never reached the program. */
  async leftOver(): Promise<Taken[]> {
    await this.settled();
    return this.kept.splice(0).map(({ message }) => message);
  }

  private async next(
    getter: Getter,
    isPoll: boolean,
    capacity: number | undefined,
    buffer: MessageBuffer | null | undefined,
  ): Promise<MessageGetResult> {
    for (;;) {
      if (getter.end === 'closed') throw badHandle('message queue');
      if (this.isRevoked)
        throw new SaError('ERR_LIBRARY', 'the service stops on this node. Finalize this handle and initialize again');
      const [kept] = this.kept;
      if (kept !== undefined) {
        const needed = kept.message.content.data.length;
        if (needed > (capacity ?? Infinity)) {
          this.hold(kept);
          throw tooSmall(buffer, needed);
        }
        return this.give(kept, buffer);
      }
      if (getter.end === 'cancelled') throw new SaError('ERR_INTERRUPT', 'messageCancel ended the call');
      if (getter.end === 'overdue') throw noMessage();
      // A message in flight for a call that has timed out goes to this call.
      if (isPoll || this.asked.size < this.getters.size) this.ask(getter, isPoll, capacity);
      const answer = await this.answered(getter);
      if (answer === 'none' && this.kept.length <= this.coming) {
        // The last message may be on its way to a call that has taken another one meanwhile.
        if (!isPoll || !this.hasAbandonedRequests) throw noMessage();
        await Promise.race(this.asked.values());
        getter.isAwake = false;
      }
      if (typeof answer !== 'object') continue;
      if ('error' in answer) throw answer.error;
      throw tooSmall(buffer, answer.needed);
    }
  }

  private get hasAbandonedRequests(): boolean {
    return this.asked.size > [...this.getters].filter(({ wait }) => wait !== 0).length;
  }

  /** Requests a message, which is appended to `kept`. */
  private ask(getter: Getter, isPoll: boolean, capacity: number | undefined): void {
    const wait = (this.lastWait = nextNumber(this.lastWait, this.asked));
    getter.wait = wait;
    const work = this.request(getter, wait, isPoll, capacity).then(
      (answer) => over(answer),
      (thrown: unknown) => over({ error: thrown as Error }),
    );
    this.asked.set(wait, work);
    const over = (answer: Answer): void => {
      this.asked.delete(wait);
      if (getter.wait !== wait) {
        this.wakeNext();
        return;
      }
      getter.wait = 0;
      getter.answer = answer;
      if (answer === 'came') this.coming++;
      wake(getter);
    };
  }

  private async request(getter: Getter, wait: number, isPoll: boolean, capacity: number | undefined): Promise<Answer> {
    const delivery: Delivery = { capacity };
    if (!(await this.port.wait(wait, isPoll, delivery))) return 'none';
    const { taken } = delivery;
    if (taken === undefined && getter.wait !== wait) {
      // The service assigned a message to the call before it received the cancellation.
      this.port.unwait(wait, false);
      return 'none';
    }
    const { message, needed, kept } = taken ?? (await this.port.take(capacity));
    if (needed !== undefined) return { needed };
    if (message !== undefined) {
      const one = { message: message as Taken, confirms: kept, delivered: taken !== undefined, held: false };
      // The call that requested the message has ended.
      if (this.kept.push(one) > this.getters.size) this.hold(one);
    }
    return 'came';
  }

  /** The outcome of the call's request, or undefined if the call was woken first; its request is then cancelled. */
  private async answered(getter: Getter): Promise<Answer | undefined> {
    if (!getter.isAwake) await new Promise<void>((resolve) => (getter.wake = resolve));
    const { answer, wait } = getter;
    getter.answer = undefined;
    getter.wait = 0;
    getter.isAwake = false;
    if (answer === 'came') this.coming--;
    if (wait !== 0) this.port.unwait(wait, true);
    return answer;
  }

  /** Wakes a pending call, because a message is unclaimed or another request is allowed. */
  private wakeNext(): void {
    let asking: Getter | undefined;
    for (const getter of this.getters) {
      if (getter.isAwake) continue;
      if (getter.wait === 0) {
        wake(getter);
        return;
      }
      asking ??= getter;
    }
    if (asking !== undefined && this.kept.length > this.coming) wake(asking);
  }

  private hold(one: Kept): void {
    if (one.confirms && !one.held) this.port.hold(one.message);
    one.held = true;
  }

  /** Hands the first kept message to the caller. It stays kept if the caller's buffer cannot be written. */
  private give(kept: Kept, buffer: MessageBuffer | null | undefined): MessageGetResult {
    const { content, time, senderId, redelivered } = kept.message;
    const result = { message: messageOf(content, buffer), sendTime: time, senderId };
    this.kept.shift();
    if (kept.confirms) this.confirm(kept);
    return redelivered ? { ...result, redelivered } : result;
  }

  private confirm({ message, delivered, held }: Kept): void {
    // An earlier `hold` must be revoked before the queue is closed.
    if (delivered && !held && this.port.got(message)) return;
    const work = this.port.confirm(message).finally(() => this.confirmations.delete(work));
    this.confirmations.add(work);
  }
}

function wake(getter: Getter): void {
  getter.isAwake = true;
  getter.wake();
}

function end(getter: Getter, how: End): void {
  getter.end ??= how;
  wake(getter);
}

function noMessage(): SaError {
  return new SaError('ERR_TIMEOUT', 'no message arrived before the timeout');
}
