import { Fifo } from '../../base/fifo.js';
import { MessageView } from '../../base/message-view.js';
import type { Steps, TurnTask } from '../../base/turns.js';
import type { RequestTurns } from '../clients/client-service.js';
import type { TimeSlice } from './time-slice.js';
import type { ServiceTurns } from './scheduler.js';
import { StepSequence } from './step-sequence.js';
import type { WorkLimit } from './work-limit.js';

/** With more than this waiting, a message is handled for each that arrives. That slows the ring, and with it the senders. */
export const MAX_INBOX_BYTES = 16 * 1024 * 1024;
/** With more than this waiting, a client has one request in its turn: it takes less time to send a message than to handle it. */
const CROWDED_BYTES = MAX_INBOX_BYTES / 8;
/** The estimated memory of a waiting message without its bytes. */
const MESSAGE_BYTES = 512;

/** The ring as it was at one point of the total order. */
export interface RingView {
  readonly synchronizing: boolean;
  readonly featureLevel: number;
  servicesOf(nodeId: number): ReadonlySet<number> | undefined;
}

/** A message, or an event of a membership change. */
interface Delivery {
  readonly handle: () => void;
  readonly bytes: number;
  readonly view: RingView | undefined;
}

interface WaitingClient {
  /** The number of messages that were deferred before its request. */
  readonly after: number;
  readonly resume: () => void;
}

/** The messages, membership changes and clients that wait for a service's turn, in the order of their arrival. */
export class Inbox implements RequestTurns {
  readonly timeSlice: TimeSlice;
  /** While the engine is behind: the ring at the point that it has reached. Every member must see the same one there. */
  view: RingView | undefined;
  /** The rest of the last message's handler. */
  private readonly unfinished: StepSequence;
  private readonly messages = new Fifo<Delivery>();
  private readonly clients = new Fifo<WaitingClient>();
  private readonly task: TurnTask;
  private bytes = 0;
  private handled = 0;
  /** The steps run without a pause, so the event loop waits for them. */
  private isFinishing = false;
  /** The requests so far of the client whose turn it is. */
  private admitted: number | undefined;

  constructor(
    turns: ServiceTurns,
    private readonly handle: (fn: number, message: MessageView, sender: number) => void,
    private readonly currentView?: () => RingView,
    private readonly limit?: WorkLimit,
  ) {
    this.timeSlice = turns.timeSlice;
    this.unfinished = new StepSequence((steps) => {
      const hasEnded = turns.advance(steps);
      if (!hasEnded) limit?.paused(this.isFinishing || currentView?.().synchronizing === true);
      return hasEnded;
    });
    this.task = turns.task(() => this.step());
    turns.orderThrough((steps) => this.inOrder(steps));
  }

  /** The engine has not finished every message that the ring has delivered. */
  get isBehind(): boolean {
    return this.unfinished.length > 0 || this.messages.length > 0;
  }

  /** Keeps a copy of the message. */
  defer(fn: number, view: MessageView, sender: number): void {
    const message = MessageView.over(new Uint8Array(view.subarray(0, view.length)), view.littleEndian);
    this.append(() => this.handle(fn, message, sender), MESSAGE_BYTES + message.length);
    while (this.bytes > MAX_INBOX_BYTES) this.handleNext();
  }

  /** Calls `handle` after the messages so far, and before later ones. */
  append(handle: () => void, bytes = 0): void {
    this.messages.push({ handle, bytes, view: this.currentView?.() });
    this.bytes += bytes;
    this.task.schedule();
  }

  /** A request must see the effects of all messages that were delivered before it, and of no half of one. */
  admitsRequest(): boolean {
    if (this.admitted === undefined) return !this.isBehind && !this.timeSlice.isSpent();
    if (this.unfinished.length > 0 || (this.admitted > 0 && this.bytes > CROWDED_BYTES)) return false;
    return this.admitted++ === 0 || !this.timeSlice.isSpent();
  }

  whenRoom(resume: () => void): void {
    this.clients.push({ after: this.handled + this.messages.length, resume });
    this.task.schedule();
  }

  /** Handles all messages now. */
  finish(): void {
    while (this.messages.length > 0) this.handleNext();
    this.finishSteps();
    this.view = undefined;
  }

  clear(): void {
    this.unfinished.clear();
    this.messages.clear();
    this.clients.clear();
    this.bytes = 0;
  }

  private inOrder(steps: Steps): void {
    // Later work runs when the first does, which may be without a pause.
    const isFirst = this.unfinished.length === 0;
    if (isFirst) this.limit?.begin();
    this.unfinished.start(steps);
    if (!isFirst || this.unfinished.length === 0) return;
    this.view ??= this.currentView?.();
    this.task.schedule();
  }

  private step(): boolean {
    if (this.unfinished.length > 0) this.unfinished.proceed();
    else if ((this.clients.at(0)?.after ?? Infinity) <= this.handled) this.resumeNext();
    else if (this.messages.length > 0) this.handleNext();
    if (!this.isBehind) this.view = undefined;
    return this.isBehind || this.clients.length > 0;
  }

  private finishSteps(): void {
    this.isFinishing = true;
    this.unfinished.finish();
    this.isFinishing = false;
  }

  private handleNext(): void {
    this.finishSteps();
    const { handle, bytes, view } = this.messages.shift()!;
    this.bytes -= bytes;
    this.handled++;
    this.view = view;
    handle();
  }

  private resumeNext(): void {
    this.admitted = 0;
    this.clients.shift()!.resume();
    this.admitted = undefined;
  }
}
