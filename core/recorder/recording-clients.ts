import type { CsError } from '../base/errors.js';
import type { ClientChannel, ClientGate, ClientPort, Credentials } from '../host/client-hub.js';
import type { EventList, SharedEvent } from '../protocol/list.js';
import type { FlightRecorder } from './flight-recorder.js';
import { Tag } from './format.js';
import { ToClient } from './output-digest.js';
import type { OutputDigest } from './output-digest.js';

/** Records connects, requests and disconnects of clients, and digests the node's output to them. */
export class RecordingClients implements ClientGate {
  private connections = 0;

  constructor(
    private readonly gate: ClientGate,
    private readonly recorder: FlightRecorder,
  ) {}

  open(service: string, credentials: Credentials, channel: ClientChannel): ClientPort {
    const { recorder, gate } = this;
    const number = this.connections++;
    const digest = recorder.outside.has(service) ? undefined : recorder.digest;
    const recording = new RecordingChannel(channel, recorder, digest, number);
    const fields = [service, credentials.pid >>> 0, credentials.uid >>> 0, credentials.gid >>> 0];
    return recorder.input(Tag.OPEN, fields, () => {
      try {
        const port = gate.open(service, credentials, recording);
        digest?.toClient(ToClient.ADMITTED, number);
        return digest === undefined
          ? new OutsidePort(port, recorder, number)
          : new RecordingPort(port, recorder, number);
      } catch (error) {
        digest?.toClient(ToClient.REFUSED, number);
        throw error;
      }
    });
  }
}

/** A connection to a service of the embedding program. Its requests are not inputs, though their effects may be. */
class OutsidePort implements ClientPort {
  constructor(
    protected readonly port: ClientPort,
    protected readonly recorder: FlightRecorder,
    protected readonly number: number,
  ) {}

  get service(): ClientPort['service'] {
    return this.port.service;
  }

  get merging(): ClientPort['merging'] {
    return this.port.merging;
  }

  get hasBulk(): boolean {
    return this.port.hasBulk === true;
  }

  get pid(): number {
    return this.port.pid;
  }

  request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared?: boolean): boolean {
    return this.port.request(bytes, data, offset, length, shared);
  }

  close(): void {
    this.recorder.input(Tag.CLOSE, [this.number], () => this.port.close());
  }
}

class RecordingPort extends OutsidePort {
  private waiting = false;
  /** A request in shared memory is recorded and handled from this copy, since the client could modify the original. */
  private copy: Uint8Array | undefined;

  backlog(level: number): void {
    this.recorder.input(Tag.BACKLOG, [this.number, level], () => this.port.backlog?.(level));
  }

  exiting(): void {
    this.recorder.input(Tag.EXITING, [this.number], () => this.port.exiting?.());
  }

  override request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared = false): boolean {
    const { recorder } = this;
    if (shared && (recorder.on || this.copy !== undefined)) {
      if (!this.waiting) this.copy = Uint8Array.prototype.slice.call(bytes, offset, offset + length);
      const copy = this.copy!;
      const done = this.request(copy, new DataView(copy.buffer), 0, length);
      if (done) this.copy = undefined;
      return done;
    }
    recorder.begin(this.waiting ? Tag.REQUEST_AGAIN : Tag.REQUEST);
    try {
      if (recorder.on) {
        recorder.number(this.number);
        if (!this.waiting) recorder.field(bytes, offset, length);
      }
      const done = this.port.request(bytes, data, offset, length, shared);
      this.waiting = !done;
      if (!done && recorder.on) recorder.digest.toClient(ToClient.HELD, this.number);
      return done;
    } finally {
      recorder.end();
    }
  }
}

class RecordingChannel implements ClientChannel {
  constructor(
    private readonly channel: ClientChannel,
    private readonly recorder: FlightRecorder,
    private readonly digest: OutputDigest | undefined,
    private readonly number: number,
  ) {}

  respond(parts: readonly Uint8Array[]): void {
    if (this.recorder.on) this.digest?.toClient(ToClient.RESPONSE, this.number, parts);
    this.channel.respond(parts);
  }

  event(parts: readonly Uint8Array[], joined?: boolean, shared?: SharedEvent): void {
    if (this.recorder.on) this.digest?.toClient(ToClient.EVENT, this.number, parts);
    this.channel.event(parts, joined, shared);
  }

  refuseMulticasts(refuses: boolean): void {
    this.channel.refuseMulticasts?.(refuses);
  }

  eventList(list: EventList): void {
    if (this.recorder.on) list.forEach((parts) => this.digest?.toClient(ToClient.EVENT, this.number, parts));
    list.sendTo(this.channel);
  }

  /** The channel retries its requests synchronously. */
  resume(): void {
    this.recorder.out(() => this.channel.resume());
  }

  end(reason: CsError): void {
    if (this.recorder.on) this.digest?.toClient(ToClient.END, this.number, reason.code);
    this.channel.end(reason);
  }
}
