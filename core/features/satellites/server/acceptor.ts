import type { Cipher } from '../../../base/cipher.js';
import type { Clock, Timer } from '../../../base/clock.js';
import type { MessageView } from '../../../base/message-view.js';
import { isAmong } from '../../../base/node-ids.js';
import { printable } from '../../../base/printable.js';
import { isPowerOfTwo } from '../../../base/log-limits.js';
import { satelliteKey } from '../../../base/satellite-keys.js';
import type { Stream, StreamListener } from '../../../base/streams.js';
import { ByteQueue } from '../link/byte-queue.js';
import {
  Answer,
  isTaken,
  decryptHello,
  encryptWelcome,
  takeHello,
  type Hello,
  type EncryptedHello,
  type Welcome,
} from '../link/handshake.js';
import { Admission } from './admission.js';
import type { ServerRules } from './messages.js';
import { SatelliteLink } from './satellite-link.js';

/** Timeout from the connection to the satellite's first frame. */
const HANDSHAKE_MS = 2000;
/** Concurrent handshakes. A further one displaces the oldest, so that idle connections keep no satellite out. */
const MAX_HANDSHAKES = 64;
/** After a valid HELLO, a handshake is not displaced for this long. Otherwise none might complete when many satellites fail over. */
const PROTECTED_MS = 500;

export interface AcceptorOptions {
  readonly clock: Clock;
  readonly cipher: Cipher;
  rules(): ServerRules;
  /** Decides the reply to an authenticated satellite. */
  answer(nodeId: number, hello: Hello, address: string): Welcome;
  /** The link starts with this frame. Later bytes are in the link's queue. */
  begun(link: SatelliteLink, frame: MessageView): StreamListener;
  warn(text: string): void;
}

/** Accepts satellites, and rejects unauthenticated peers as cheaply as possible. */
export class Acceptor {
  private readonly admission: Admission;
  /** The oldest first. */
  private readonly handshakes = new Set<Handshake>();
  private rejected = 0;

  constructor(private readonly options: AcceptorOptions) {
    this.admission = new Admission(options.clock);
  }

  /** Handles a new connection. */
  taken(stream: Stream): StreamListener | undefined {
    const { address } = stream;
    if (!this.admission.begin(address) || !this.makeRoom()) {
      this.reject(`${address} was rejected: it connects too often, or too many handshakes are in progress`);
      return undefined;
    }
    const handshake = new Handshake(stream, this.options, (why) => {
      this.handshakes.delete(handshake);
      if (why !== undefined) this.reject(`${address} connected but is not a satellite of this cluster: ${why}`);
    });
    this.handshakes.add(handshake);
    return handshake;
  }

  private makeRoom(): boolean {
    if (this.handshakes.size < MAX_HANDSHAKES) return true;
    const now = this.options.clock.now();
    const oldest = [...this.handshakes].find(({ protectedUntil }) => protectedUntil <= now);
    oldest?.fail();
    return oldest !== undefined;
  }

  private reject(text: string): void {
    if (isPowerOfTwo(++this.rejected)) this.options.warn(`${text} (${this.rejected} rejected so far)`);
  }
}

/** One handshake. Afterwards it forwards the stream's events to the link's listener. */
class Handshake implements StreamListener {
  protectedUntil = -Infinity;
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
    const { master: first, secondMaster, nodeIds } = rules();
    if (!isAmong(nodeIds, nodeId)) {
      return this.fail(`node id ${nodeId} is not among satellites.nodeids`);
    }
    const masters = secondMaster === undefined ? [first] : [first, secondMaster];
    const sender = authenticate(cipher, masters, encrypted);
    if (typeof sender === 'string') return this.fail(`it claims node id ${nodeId}, but ${sender}`);
    const { master, key, hello } = sender;
    const answer = this.options.answer(nodeId, hello, this.stream.address);
    const welcome = encryptWelcome(cipher, key, encrypted, answer);
    if (welcome === undefined) return this.fail('its public key is invalid');
    this.stream.write(welcome.bytes);
    if (!isTaken(answer.answer)) return this.fail();
    const resumes = answer.answer === Answer.RESUMED;
    const id = { nodeId, run: hello.run, link: hello.link };
    const name = printable(hello.name);
    this.link = new SatelliteLink(cipher, id, resumes, name, this.stream, this.queue, welcome.keys, master);
    this.protectedUntil = this.options.clock.now() + PROTECTED_MS;
  }

  /** Only a peer that has decrypted the WELCOME can produce a valid frame. */
  private firstFrame(link: SatelliteLink): void {
    const frame = link.reader.next();
    if (frame === undefined) return;
    if (typeof frame === 'string') return this.fail(frame);
    this.finish();
    this.next = this.options.begun(link, frame);
  }

  fail(why?: string): void {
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

/** The HELLO with the keys that open it, or the reason why none does. */
function authenticate(cipher: Cipher, masters: readonly Uint8Array[], encrypted: EncryptedHello) {
  try {
    for (const master of masters) {
      const key = satelliteKey(cipher, master, encrypted.nodeId);
      const hello = decryptHello(cipher, key, encrypted);
      if (hello !== undefined) return { master, key, hello };
    }
    return "it does not have that satellite's key";
  } catch {
    return 'its handshake is malformed';
  }
}
