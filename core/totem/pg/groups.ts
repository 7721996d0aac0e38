import { sameBytes } from '../../base/bytes.js';
import { MalformedMessage, MessageView } from '../../base/message-view.js';
import type { Logger } from '../../base/logger.js';
import { isPowerOfTwo } from '../../base/log-limits.js';
import { withName } from '../../base/node-list.js';
import type { MessageReceiver } from '../../base/ring.js';
import type { PackingCounters } from './counters.js';
import { LENGTH_BYTES } from './packet.js';

/** The prefix for one group with a name of one letter: its first two fields read as one word, in either byte order, and its length. */
const ONE_LETTER = 0x0001_0001;
const SHORT_PREFIX = 5;

interface JoinedGroup {
  readonly name: Uint8Array;
  readonly receive: MessageReceiver;
}

/**
 * The groups that this node has joined, and the dispatch of messages to them. Each message begins with a group prefix: `u16 g, u16
 * length[g], g names`, in the sender's byte order.
 */
export class GroupTable {
  private readonly groups: JoinedGroup[] = [];
  private readonly message = new MessageView();
  /** Bytes of the longest prefix this node puts before a message. */
  maxPrefixBytes = 0;

  constructor(
    private readonly counters: PackingCounters,
    private readonly logger: Logger,
    private readonly littleEndian: boolean,
  ) {}

  /** Adds a group; returns the prefix of its messages. Names are ASCII, 1 to 255 characters. */
  join(name: string, receive: MessageReceiver): Uint8Array {
    const bytes = Uint8Array.from(name, (character) => character.charCodeAt(0));
    if (bytes.length === 0 || bytes.length > 255 || bytes.some((byte, i) => byte !== name.charCodeAt(i))) {
      throw new RangeError(`"${name}" is not a valid group name: use 1 to 255 ASCII characters`);
    }
    if (this.groups.some((group) => sameBytes(group.name, bytes))) {
      throw new Error(`group "${name}" is already joined: a group has one receiver per node, so use another name`);
    }
    this.groups.push({ name: bytes, receive });
    const prefix = new Uint8Array(4 + bytes.length);
    const view = new DataView(prefix.buffer);
    view.setUint16(0, 1, this.littleEndian);
    view.setUint16(2, bytes.length, this.littleEndian);
    prefix.set(bytes, 4);
    this.maxPrefixBytes = Math.max(this.maxPrefixBytes, prefix.length);
    return prefix;
  }

  /** Dispatches the consecutive messages at `offset`, whose lengths are the table entries from `table` up to `tableEnd`. */
  dispatchAll(
    bytes: Uint8Array,
    data: DataView,
    table: number,
    tableEnd: number,
    offset: number,
    sender: number,
    littleEndian: boolean,
  ): void {
    // Nearly every message names only the first group, which is that of the services, so that case is checked with two reads.
    const { message } = this;
    const group = this.groups[0];
    const letter = group?.name.length === 1 ? group.name[0]! : -1;
    message.set(bytes, data, 0, 0, littleEndian);
    for (let entry = table; entry < tableEnd; entry += LENGTH_BYTES) {
      const length = data.getUint16(entry, littleEndian);
      if (
        length >= SHORT_PREFIX &&
        data.getInt32(offset, littleEndian) === ONE_LETTER &&
        bytes[offset + 4] === letter
      ) {
        message.offset = offset + SHORT_PREFIX;
        message.length = length - SHORT_PREFIX;
        this.deliver(group!, sender);
      } else this.dispatch(bytes, data, offset, length, sender, littleEndian);
      offset += length;
    }
  }

  /** Passes a complete message, which begins with its prefix, to the receiver of each joined group that the prefix names. */
  dispatch(
    bytes: Uint8Array,
    data: DataView,
    offset: number,
    length: number,
    sender: number,
    littleEndian: boolean,
  ): void {
    const names = length < 2 ? 0 : data.getUint16(offset, littleEndian);
    let body = 2 + 2 * names;
    if (length < 2 || body > length) return this.malformed(sender, 'its group prefix is truncated');
    for (let i = 0; i < names; i++) body += data.getUint16(offset + 2 + 2 * i, littleEndian);
    if (body > length) return this.malformed(sender, 'its group names extend past its end');

    let known = false;
    for (const group of this.groups) {
      let at = offset + 2 + 2 * names;
      for (let i = 0; i < names; i++) {
        const nameLength = data.getUint16(offset + 2 + 2 * i, littleEndian);
        if (sameBytes(group.name, bytes, at, nameLength)) {
          known = true;
          this.message.set(bytes, data, offset + body, length - body, littleEndian);
          this.deliver(group, sender);
          break;
        }
        at += nameLength;
      }
    }
    if (!known) this.counters.unknownGroup++;
  }

  private deliver(group: JoinedGroup, sender: number): void {
    try {
      group.receive(this.message, sender);
      this.counters.delivered++;
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      this.malformed(sender, error.message);
    }
  }

  private malformed(sender: number, why: string): void {
    const count = ++this.counters.malformedMessages;
    if (isPowerOfTwo(count)) {
      this.logger.log(
        'warning',
        `Dropped a message of node ${withName(sender, this.logger)}: ${why} (${count} malformed messages so far)`,
      );
    }
  }
}

/** Whether `bytes` holds all of `name` from `at` on. */
