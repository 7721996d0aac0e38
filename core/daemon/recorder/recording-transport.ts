import { FrameMemory } from '../../totem/net/frame-memory.js';
import { ForwardingTransport } from '../../totem/net/forwarding-transport.js';
import type { FrameBatch, Transport } from '../../totem/net/transport.js';
import type { FlightRecorder } from './flight-recorder.js';
import { freeCapOf, Tag } from './format.js';

/** The frame memory is shared with the driver, so a failed allocation has to be recorded. */
class RecordingFrameMemory extends FrameMemory {
  private readonly freeCap: number;

  constructor(
    private readonly inner: FrameMemory,
    private readonly recorder: FlightRecorder,
  ) {
    super(inner.lent);
    this.freeCap = freeCapOf(inner.lent.slots);
  }

  override allocate(length: number): number {
    const frame = this.inner.allocate(length);
    return this.recorder.answer(frame, frame >= 0);
  }

  override release(frame: number): void {
    this.inner.release(frame);
  }

  override get free(): number {
    const { free } = this.inner;
    return this.recorder.answer(Math.min(free, this.freeCap), free >= this.freeCap);
  }
}

/** Records received frames and digests sent ones. */
export class RecordingTransport extends ForwardingTransport {
  constructor(
    inner: Transport,
    private readonly recorder: FlightRecorder,
  ) {
    super(inner, new RecordingFrameMemory(inner.frames, recorder));
  }

  override receive(batch: FrameBatch): void {
    this.recorder.received(batch, this.frames);
    try {
      super.receive(batch);
    } finally {
      this.recorder.end();
    }
  }

  override interfaceChanged(up: boolean): void {
    this.recorder.input(Tag.INTERFACE, [Number(up)], () => super.interfaceChanged(up));
  }

  override multicast(frame: number, length: number, toSelf: boolean, copies?: number): void {
    if (this.recorder.on) this.recorder.digest.sent(toSelf ? 1 : 0, this.frames, frame, length);
    super.multicast(frame, length, toSelf, copies);
  }

  override unicast(frame: number, length: number, nodeId: number): boolean {
    if (this.recorder.on) this.recorder.digest.sent(nodeId, this.frames, frame, length);
    const taken = super.unicast(frame, length, nodeId);
    this.recorder.answer(Number(taken), taken);
    return taken;
  }

  override discardPending(): number {
    return this.recorder.result(Tag.DISCARDED, super.discardPending());
  }
}
