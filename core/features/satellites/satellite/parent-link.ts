import type { Cipher, KeyPair } from '../../../base/cipher.js';
import type { Clock, Timer } from '../../../base/clock.js';
import { CsErrorCode } from '../../../base/errors.js';
import { MalformedMessage, type MessageView } from '../../../base/message-view.js';
import type { Stream, StreamAddress, Streams } from '../../../base/streams.js';
import { ByteQueue } from '../link/byte-queue.js';
import { EntryType, EntryWriter, UNIT_HEAD, entriesOf, readUnitHead, writePlace, type Entry } from '../link/entries.js';
import { FrameReader, FrameEncryptor } from '../link/frames.js';
import { isTaken, encryptHello, takeWelcome, type Hello, type LinkKeys, type Welcome } from '../link/handshake.js';
import { NOWHERE, type Place } from '../../../replication/order-log/place.js';

const CONNECT_MS = 1000;
const HANDSHAKE_MS = 2000;
const MAX_MISSED_BEATS = 3;
/** After an answer that does not renew the lease, the next heartbeat is sent early: this many times, after this delay. */
const EARLY_BEATS = 10;
const EARLY_MS = 50;
/** Timestamps cross the link in microseconds. */
const MICROSECONDS = 1000;

export interface LinkDependencies {
  readonly clock: Clock;
  readonly cipher: Cipher;
  readonly streams: Streams;
  readonly nodeId: number;
  readonly key: Uint8Array;
}

/** Entries from the parent that are applied atomically. */
export interface ReceivedUnit {
  readonly place: Place;
  /** The unit completes the total order up to `place`. */
  readonly isOrdered: boolean;
  readonly entries: readonly Entry[];
}

/** The search owns a link until it begins, and the satellite from then on. */
export interface LinkOwner {
  /** The parent has answered the handshake. If it accepted the satellite, the link waits for `begin`. */
  welcomed?(link: ParentLink, welcome: Welcome): void;
  unit?(link: ParentLink, unit: ReceivedUnit): void;
  /** The parent has answered the heartbeat that was sent at `sentAt`, and may have renewed the lease. */
  answered?(link: ParentLink, sentAt: number, renewed: boolean): void;
  /** The link has ended for a reason other than `close`. */
  ended(link: ParentLink, why: string): void;
}

/** One connection from a satellite to a parent. */
export class ParentLink {
  welcome: Welcome | undefined;
  private readonly own: KeyPair;
  private readonly queue = new ByteQueue();
  private readonly stream: Stream;
  private readonly limit: Timer;
  private keys: LinkKeys | undefined;
  private reader: FrameReader | undefined;
  private encryptor: FrameEncryptor | undefined;
  private entries: Entry[] = [];
  private receivedAt = 0;
  private beatMs = 1000;
  private place = NOWHERE;
  private helloSent = false;
  private early = 0;
  private over = false;

  constructor(
    private readonly dependencies: LinkDependencies,
    readonly address: StreamAddress,
    hello: Hello,
    public owner: LinkOwner,
  ) {
    const { clock, cipher, streams, nodeId, key } = dependencies;
    this.own = cipher.keyPair();
    this.limit = clock.timer(() => this.timePassed());
    this.limit.start(CONNECT_MS);
    this.stream = streams.connect(address, {
      opened: () => {
        this.limit.start(HANDSHAKE_MS);
        this.helloSent = true;
        this.stream.write(encryptHello(cipher, key, this.own, nodeId, hello));
      },
      received: (bytes) => this.received(bytes),
      ended: (why) => {
        const isUnknown = this.helloSent && this.keys === undefined;
        this.end(
          isUnknown
            ? `${why}: it may not know this satellite's nodeid, have another key for it, or be busy with others`
            : why,
        );
      },
    });
  }

  /** Starts using the link. `first` is sent before anything else. */
  begin(first?: EntryWriter): void {
    const { clock, cipher } = this.dependencies;
    this.reader = new FrameReader(cipher, this.queue, this.keys!.down);
    this.encryptor = new FrameEncryptor(cipher, this.keys!.up);
    this.receivedAt = clock.now();
    if (first !== undefined) this.send(first);
    this.beat();
  }

  /** Sets the heartbeat interval. */
  setBeat(beatMs: number): void {
    const isSooner = beatMs < this.beatMs;
    this.beatMs = beatMs;
    // The parent already measures its timeout with the new interval.
    if (isSooner && this.encryptor !== undefined) this.limit.start(beatMs);
  }

  send(entries: EntryWriter): void {
    if (!this.over && this.encryptor !== undefined) this.stream.write(this.encryptor.encrypt(entries.bytes));
  }

  close(): void {
    if (this.over) return;
    this.over = true;
    this.limit.stop();
    this.stream.close();
  }

  private end(why: string): void {
    if (this.over) return;
    this.close();
    this.owner.ended(this, why);
  }

  private timePassed(): void {
    if (this.encryptor !== undefined) this.beat();
    else this.end(this.welcome === undefined ? 'it does not answer in time' : 'the handshake timed out');
  }

  private beat(): void {
    const now = this.dependencies.clock.now();
    const silentMs = now - this.receivedAt;
    if (silentMs > MAX_MISSED_BEATS * this.beatMs) return this.end(`it has been silent for ${Math.round(silentMs)} ms`);
    this.limit.start(this.beatMs);
    this.send(
      new EntryWriter().add(EntryType.BEAT, (body) => {
        writePlace(body.u16(0), this.place);
        // Rounded down, so that the lease is never extended.
        body.u64(Math.floor(now * MICROSECONDS));
      }),
    );
  }

  private received(bytes: Uint8Array): void {
    if (this.over) return;
    this.queue.push(bytes);
    try {
      if (this.keys === undefined) this.readWelcome();
      else this.readFrames();
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      this.end(`it sent a malformed message: ${error.message}`);
    }
  }

  private readWelcome(): void {
    const { cipher, key } = this.dependencies;
    const taken = takeWelcome(cipher, key, this.own, this.queue);
    if (taken === undefined) return;
    if (taken === 'forged') return this.end("it does not have this satellite's key");
    this.keys = taken.keys;
    this.welcome = taken.welcome;
    if (!isTaken(taken.welcome.answer)) this.close();
    this.owner.welcomed?.(this, taken.welcome);
  }

  private readFrames(): void {
    while (!this.over) {
      const frame = this.reader?.next();
      if (frame === undefined) return;
      if (typeof frame === 'string') return this.end(frame);
      this.receivedAt = this.dependencies.clock.now();
      this.readUnit(frame);
    }
  }

  private readUnit(frame: MessageView): void {
    const { continues, isOrdered, place } = readUnitHead(frame);
    for (const entry of entriesOf(frame, UNIT_HEAD)) {
      if (entry.type === EntryType.FEED) this.reader!.follow(entry.body.copy(4, 32), Number(entry.body.u64(36)));
      else if (entry.type === EntryType.ANSWER && entry.body.u32(0) === 0) this.beatAnswered(entry.body);
      else this.entries.push(entry);
    }
    if (continues) return;
    const { entries } = this;
    this.entries = [];
    this.place = place;
    this.owner.unit?.(this, { place, isOrdered, entries });
  }

  private beatAnswered(body: MessageView): void {
    const renewed = body.u32(4) === CsErrorCode.OK;
    // The first answers arrive before all ring nodes know of this satellite.
    if (!renewed && this.early++ < EARLY_BEATS) this.limit.start(EARLY_MS);
    this.owner.answered?.(this, Number(body.u64(8)) / MICROSECONDS, renewed);
  }
}
