import type { ClientChannel, ClientGate, ClientPort, Credentials } from '../../host/contract/client-transport.js';
import { withoutLdapPassword } from '../../services/confdb/protocol.js';
import type { FlightRecorder } from './flight-recorder.js';
import { Tag } from './format.js';
import { ToClient, type OutputDigest } from './output-digest.js';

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
    const isOutside = recorder.outside.has(service);
    const digest = (): OutputDigest | undefined => (recorder.on && !isOutside ? recorder.digest : undefined);
    // The channel retries its requests synchronously.
    const resume = (): void => (isOutside ? channel.resume() : recorder.out(() => channel.resume()));
    const fields = [service, credentials.pid >>> 0, credentials.uid >>> 0, credentials.gid >>> 0];
    const { grant } = credentials;
    if (grant !== undefined) fields.push(JSON.stringify(grant));
    const open = (digesting: ClientChannel): ClientPort => gate.open(service, credentials, digesting);
    const port = recorder.input(grant ? Tag.OPEN_GRANTED : Tag.OPEN, fields, () =>
      openDigesting(open, number, isDigested(service) ? digest : () => undefined, resume, channel),
    );
    return new (isOutside ? OutsidePort : service === 'confdb' ? ConfdbPort : RecordingPort)(port, recorder, number);
  }
}

/** confdb gives root the passwords of the configuration. A recording masks them, so its replay could not give the same output. */
export const isDigested = (service: string): boolean => service !== 'confdb';

/** Opens a connection whose output is digested, in the same way in a recording and in its replay. A replay has no `channel`. */
export function openDigesting(
  open: (channel: ClientChannel) => ClientPort,
  number: number,
  digest: () => OutputDigest | undefined,
  resume: () => void,
  channel?: ClientChannel,
): ClientPort {
  const digestEvent = (parts: readonly Uint8Array[]): void => digest()?.toClient(ToClient.EVENT, number, parts);
  try {
    const port = open({
      respond: (parts) => {
        digest()?.toClient(ToClient.RESPONSE, number, parts);
        channel?.respond(parts);
      },
      event: (parts, joined, shared) => {
        digestEvent(parts);
        channel?.event(parts, joined, shared);
      },
      eventList: (list) => {
        if (digest()) list.forEach(digestEvent);
        list.sendTo(channel ?? { event: () => undefined });
      },
      refuseMulticasts: (refuses) => channel?.refuseMulticasts?.(refuses),
      resume,
      end: (reason) => {
        digest()?.toClient(ToClient.END, number, reason.code);
        channel?.end(reason);
      },
    });
    digest()?.toClient(ToClient.ADMITTED, number);
    return port;
  } catch (error) {
    digest()?.toClient(ToClient.REFUSED, number);
    throw error;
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

  get hasUnanswered(): boolean {
    return this.port.hasUnanswered === true;
  }

  get hasSessions(): boolean {
    return this.port.hasSessions === true;
  }

  sends(id: number): boolean {
    return this.port.sends?.(id) === true;
  }

  get awaitsTurn(): boolean {
    return this.port.awaitsTurn === true;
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

  backlog(state: number): void {
    this.recorder.input(Tag.BACKLOG, [this.number, state], () => this.port.backlog?.(state));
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
        if (!this.waiting) this.record(bytes, offset, length);
      }
      const done = this.port.request(bytes, data, offset, length, shared);
      this.waiting = !done;
      if (!done && recorder.on) recorder.digest.toClient(ToClient.HELD, this.number);
      return done;
    } finally {
      recorder.end();
    }
  }

  protected record(bytes: Uint8Array, offset: number, length: number): void {
    this.recorder.field(bytes, offset, length);
  }
}

class ConfdbPort extends RecordingPort {
  protected override record(bytes: Uint8Array, offset: number, length: number): void {
    super.record(withoutLdapPassword(bytes.subarray(offset, offset + length)), 0, length);
  }
}
