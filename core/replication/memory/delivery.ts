import { u32At } from '../../base/bytes.js';
import { MalformedMessage } from '../../base/message-view.js';
import { Guarantee } from '../../base/ring.js';
import { SWITCHING } from '../code/choice.js';
import { Fn, OPERATION_BYTES, OperationField, operationOf } from '../engine-wire.js';
import { Chunk, Gone, type Expired } from '../messages.proto.js';
import { ownerId } from '../owner.js';
import type { MemoryParts } from './parts.js';
import type { Synchronization } from './synchronization.js';

/** Handles the ordered messages of an engine in memory. It skips them during a catch-up, and holds them while a backlog lasts. */
export class Delivery<S> {
  constructor(
    private readonly parts: MemoryParts<S>,
    private readonly sync: Synchronization<S>,
  ) {}

  onOperation(message: Uint8Array, sender: number): void {
    const { engine, context, code } = this.parts;
    const { catchUp } = this.sync;
    if (message.length < OPERATION_BYTES) throw new MalformedMessage('an operation without its header');
    if (code?.skips(sender) === true) return;
    if (code?.isEnding === true) return this.refuse(message, sender);
    const guarantee = engine.guaranteeOf(operationOf(message));
    if (guarantee === undefined) throw new MalformedMessage(`there is no operation ${operationOf(message)}`);
    if (catchUp.frozen || this.sync.join?.isJoining(sender) === true) {
      if (sender === context.nodeId) catchUp.skip(Fn.OPERATION, message, this.parts.atLeast(guarantee));
    } else if (this.sync.backlog.isActive) this.holdOperation(new Uint8Array(message), sender);
    else this.applyOperation(message, sender);
  }

  onGone(message: Uint8Array, sender: number): void {
    const { engine, quorum, stored, context, copies, exceptions } = this.parts;
    const { catchUp } = this.sync;
    const gone = Gone.decode(message);
    const isEngine = gone.connection === undefined;
    if (isEngine) {
      this.sync.engineStopped(sender, gone.run);
      quorum?.engineStopped(sender);
      stored?.engineStopped();
    }
    if (catchUp.frozen || (!isEngine && this.sync.join?.isJoining(sender) === true)) {
      if (sender === context.nodeId && gone.run === engine.run)
        catchUp.skip(Fn.GONE, message, this.parts.atLeast(Guarantee.AGREED));
      return;
    }
    this.inOrder(() => {
      if (engine.onGone(gone, sender)) {
        this.parts.sequence++;
        copies.changed();
        if (isEngine) copies.engineStopped(sender);
      }
      exceptions?.settle();
    });
  }

  /** An expiry is announced again until it has been handled. */
  onExpired(expired: Expired, sender: number): void {
    const { copies, engine, code } = this.parts;
    if (code?.skips(sender) === true || this.sync.catchUp.frozen) return;
    copies.changed();
    this.inOrder(() => engine.onExpired(expired, ++this.parts.sequence), expired.key.length);
  }

  onChunk(message: Uint8Array, sender: number): void {
    const { exceptions, copies, stored, context, quorum, code } = this.parts;
    const chunk = Chunk.decode(message);
    if (chunk.offersCode !== undefined) return code?.onNotice(sender);
    if (chunk.threw !== undefined || chunk.applied !== undefined)
      return code?.skips(sender) === true ? undefined : this.inOrder(() => exceptions?.receive(chunk, sender));
    if ((chunk.comparison ?? chunk.choice) !== undefined) return this.inOrder(() => copies.receive(chunk, sender));
    if (chunk.retired !== undefined) return stored?.retired(sender, chunk.retired);
    if (chunk.confirmation !== undefined) {
      if (sender === context.nodeId) quorum?.confirmed(chunk.confirmation);
      return;
    }
    this.sync.onChunk(chunk, message.length, sender);
  }

  /** All members skip this operation, and its sender's next engine will not repeat it. */
  private refuse(message: Uint8Array, sender: number): void {
    const owner = ownerId(sender, u32At(message, OperationField.RUN), u32At(message, OperationField.CONNECTION));
    this.parts.engine.clients.refuse({ owner, call: u32At(message, OperationField.CALL) }, 'ERR_TRY_AGAIN', SWITCHING);
  }

  /** Separate, because V8 would allocate the closure's context for every operation. */
  private holdOperation(message: Uint8Array, sender: number): void {
    this.inOrder(() => this.applyOperation(message, sender), message.length);
  }

  private applyOperation(message: Uint8Array, sender: number): void {
    const { engine, copies, transfer, quorum, stored } = this.parts;
    // An engine that has stopped may have had messages in flight.
    if (engine.participants().get(sender)?.run !== u32At(message, OperationField.RUN)) return;
    this.parts.touched = true;
    copies.changed();
    transfer.noteQuorum();
    quorum?.applied(sender, this.isChange(message));
    stored?.applied(sender);
    engine.onOperation(message, sender, ++this.parts.sequence);
  }

  private isChange(message: Uint8Array): boolean {
    const { engine } = this.parts;
    const isHarmless = engine.rejoinRules()?.harmless.get(operationOf(message)) ?? false;
    return !(typeof isHarmless === 'boolean'
      ? isHarmless
      : isHarmless(engine.state(), message.subarray(OPERATION_BYTES)));
  }

  /** Handles a message now, or after those in the backlog. */
  private inOrder(handle: () => void, length = 0): void {
    if (!this.sync.backlog.isActive) return handle();
    const { ring, clock } = this.parts.context;
    const synchronizing = ring.synchronizingAtDelivery ?? ring.synchronizing;
    this.sync.backlog.hold(handle, length, { at: clock.now(), synchronizing });
  }
}
