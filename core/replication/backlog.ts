import { Fifo } from '../base/fifo.js';
import { finishSteps, type Steps, type TurnTask, type Turns } from '../base/turns.js';
import { StepSequence } from '../host/turns/step-sequence.js';

/** The messages that a node holds before their senders have to wait for its progress. */
export const MAX_BACKLOG_BYTES = 64 * 1024 * 1024;
/** The same, from the moment at which the node begins to apply them. */
const MAX_GROWTH_BYTES = 4 * 1024 * 1024;
/** A full backlog takes messages again when it has this much room. */
const RESUME_BYTES = 128 * 1024;
/** The estimated memory of a held message without its bytes. */
const MESSAGE_BYTES = 256;

/** The circumstances of a message's delivery, which its handler must see however late it runs. */
export interface Delivery {
  readonly at: number;
  readonly synchronizing: boolean;
}

interface Held {
  readonly handle: () => void;
  readonly bytes: number;
  readonly delivery: Delivery;
}

export interface BacklogListener {
  fullChanged(): void;
  /** The state has every delivered message again. */
  drained(): void;
}

/**
 * The ordered messages that wait while a node copies or fetches the state. Beyond the limit, each byte of room has to be earned by
 * progress, so the senders slow down to the speed of the transfer and never stop for long.
 */
export class Backlog {
  isFull = false;
  /** Of the held message whose handler is running. */
  current: Delivery | undefined;
  private phase: 'idle' | 'holding' | 'draining' = 'idle';
  private room = 0;
  private readonly messages = new Fifo<Held>();
  /** The work that the last handler has passed to `Turns.inOrder`. The host's inbox would let the next held message overtake it. */
  private readonly unfinished: StepSequence;
  private delivery: Delivery | undefined;
  private readonly task: TurnTask;
  private readonly inHostOrder: Turns['inOrder'];

  constructor(
    turns: Turns,
    private readonly listener: BacklogListener,
  ) {
    this.unfinished = new StepSequence((steps) => turns.advance(steps));
    this.task = turns.task(() => this.step());
    this.inHostOrder = turns.inOrder;
    turns.divertOrdered((steps) => {
      if (this.phase === 'draining') this.unfinished.start(steps);
      return this.phase === 'draining';
    });
  }

  /** The state lags behind the delivered messages. */
  get isActive(): boolean {
    return this.phase !== 'idle';
  }

  /** Holds the messages from now on, and forgets earlier ones. */
  begin(): void {
    this.clear();
    this.phase = 'holding';
  }

  /** Forgets the held messages, because a later state replaces their effects. */
  clear(): void {
    this.phase = 'idle';
    this.messages.clear();
    this.room = MAX_BACKLOG_BYTES;
    this.isFull = false;
  }

  hold(handle: () => void, length: number, delivery: Delivery): void {
    const bytes = MESSAGE_BYTES + length;
    this.messages.push({ handle, bytes, delivery });
    this.grant(-bytes);
  }

  grant(bytes: number): void {
    this.room += bytes;
    if (this.isFull === this.room < (this.isFull ? RESUME_BYTES : 0)) return;
    this.isFull = !this.isFull;
    this.listener.fullChanged();
  }

  /** Runs `first`, which the other members have run at `delivery`, and then the held messages, in turns. */
  drain(first: Steps, delivery: Delivery): void {
    this.phase = 'draining';
    this.room = Math.min(this.room, MAX_GROWTH_BYTES);
    this.delivery = delivery;
    this.unfinished.push(first);
    this.task.schedule();
  }

  /** Lets the engine's next message or configuration wait for a drain that has begun. */
  drainInOrder(): void {
    if (this.phase === 'draining') this.inHostOrder(this.rest());
  }

  /** Ends a drain that has begun, without a pause. */
  finish(): void {
    finishSteps(this.rest());
  }

  private *rest(): Steps {
    while (this.step()) yield;
  }

  private step(): boolean {
    if (this.phase !== 'draining') return false;
    if (this.unfinished.length > 0) this.asDelivered(() => this.unfinished.proceed());
    else if (this.messages.length > 0) {
      const { handle, bytes, delivery } = this.messages.shift()!;
      this.delivery = delivery;
      this.asDelivered(() => dropMalformed(handle));
      // Less than it frees, so that the backlog ends however fast the senders are.
      this.grant(bytes / 2);
    }
    if (this.unfinished.length + this.messages.length > 0) return true;
    this.clear();
    this.listener.drained();
    return false;
  }

  private asDelivered(work: () => void): void {
    this.current = this.delivery;
    try {
      work();
    } finally {
      this.current = undefined;
    }
  }
}

/** The hosts of the other members have dropped such a message too. A plugin may have its own copy of the error's class. */
function dropMalformed(handle: () => void): void {
  try {
    handle();
  } catch (error) {
    if (!(error instanceof Error && error.name === 'MalformedMessage')) throw error;
  }
}
