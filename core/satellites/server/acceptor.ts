import type { Cipher } from '../../base/cipher.js';
import type { Clock, Timer } from '../../base/clock.js';
import type { MessageView } from '../../base/message-view.js';
import { isAmong } from '../../base/node-ids.js';
import { printable } from '../../base/printable.js';
import { isPowerOfTwo } from '../../base/log-limits.js';
import { satelliteKey } from '../../base/satellite-keys.js';
import type { Stream, StreamListener } from '../../base/streams.js';
import { ByteQueue } from '../link/byte-queue.js';
import { Answer, isTaken, decryptHello, encryptWelcome, takeHello } from '../link/handshake.js';
import type { Hello, EncryptedHello, Welcome } from '../link/handshake.js';
import { Admission } from './admission.js';
import type { ServerRules } from './messages.js';
import { SatelliteLink } from './satellite-link.js';

/** Timeout from the connection to the satellite's first frame. */
const HANDSHAKE_MS = 2000;

export interface AcceptorOptions {
  readonly clock: Clock;
  readonly cipher: Cipher;
  rules(): ServerRules;
  /** Decides the reply to an authenticated satellite. */
  answer(nodeId: number, hello: Hello): Welcome;
  /** The link starts with this frame. Later bytes are in the link's queue. */
  begun(link: SatelliteLink, frame: MessageView): StreamListener;
  warn(text: string): void;
}

/** Accepts satellites, and rejects unauthenticated peers as cheaply as possible. */
export class Acceptor {
  private readonly admission: Admission;
  private rejected = 0;

  constructor(private readonly options: AcceptorOptions) {
    this.admission = new Admission(options.clock);
  }

  /** Handles a new connection. */
  taken(stream: Stream): StreamListener | undefined {
    const { address } = stream;
    if (!this.admission.begin(address)) {
      this.reject(`${address} was rejected: it connects too often, or too many handshakes are in progress`);
      return undefined;
    }
    return new Handshake(stream, this.options, (why) => {
      this.admission.done();
      if (why !== undefined) this.reject(`${address} connected but is not a satellite of this cluster: ${why}`);
    });
  }

  private reject(text: string): void {
    if (isPowerOfTwo(++this.rejected)) this.options.warn(`${text} (${this.rejected} rejected so far)`);
  }
}

/** One handshake. Afterwards it forwards the stream's events to the link's listener. */
class Handshake implements StreamListener {
  private readonly queue = new ByteQueue();
  private readonly limit: Timer;
  private link: SatelliteLink | undefined;
  private next: StreamListener | undefined;
  private over = false;

  constructor(
    private readonly stream: Stream,
    private readonly options: AcceptorOptions,
    private readonly done: (why?: string) => void,
  ) {
    this.limit = options.clock.timer(() => this.fail(this.link ? undefined : 'it sent no handshake'));
    this.limit.start(HANDSHAKE_MS);
  }

  received(bytes: Uint8Array): void {
    if (this.next !== undefined) return this.next.received(bytes);
    if (this.over) return;
    this.queue.push(bytes);
    if (this.link === undefined) this.readHello();
    if (this.link !== undefined && !this.over) this.firstFrame(this.link);
  }

  drained(): void {
    this.next?.drained?.();
  }

  ended(why: string): void {
    if (this.next !== undefined) return this.next.ended(why);
    this.finish();
  }

  private readHello(): void {
    const encrypted = takeHello(this.queue);
    if (encrypted === undefined) return;
    if (typeof encrypted === 'string') return this.fail(encrypted);
    const { cipher, rules } = this.options;
    const { nodeId } = encrypted;
    const { master, nodeIds } = rules();
    if (!isAmong(nodeIds, nodeId)) {
      return this.fail(`node id ${nodeId} is not among satellites.nodeids`);
    }
    const key = satelliteKey(cipher, master, nodeId);
    const hello = checkedHello(cipher, key, encrypted);
    if (typeof hello === 'string') return this.fail(`it claims node id ${nodeId}, but ${hello}`);
    const answer = this.options.answer(nodeId, hello);
    const welcome = encryptWelcome(cipher, key, encrypted, answer);
    if (welcome === undefined) return this.fail('its public key is invalid');
    this.stream.write(welcome.bytes);
    if (!isTaken(answer.answer)) return this.fail(undefined);
    const resumes = answer.answer === Answer.RESUMED;
    const id = { nodeId, run: hello.run, link: hello.link };
    this.link = new SatelliteLink(cipher, id, resumes, printable(hello.name), this.stream, this.queue, welcome.keys);
  }

  /** Only a peer that has decrypted the WELCOME can produce a valid frame. */
  private firstFrame(link: SatelliteLink): void {
    const frame = link.reader.next();
    if (frame === undefined) return;
    if (typeof frame === 'string') return this.fail(frame);
    this.finish();
    this.next = this.options.begun(link, frame);
  }

  private fail(why: string | undefined): void {
    if (this.over) return;
    this.stream.close();
    this.finish(why);
  }

  private finish(why?: string): void {
    if (this.over) return;
    this.over = true;
    this.limit.stop();
    this.done(why);
  }
}

function checkedHello(cipher: Cipher, key: Uint8Array, encrypted: EncryptedHello): Hello | string {
  try {
    return decryptHello(cipher, key, encrypted) ?? "it does not have that satellite's key";
  } catch {
    return 'its handshake is malformed';
  }
}
