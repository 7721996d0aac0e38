import { concat } from '../../../../base/bytes.js';
import { FRAGMENT_BYTES } from '../../../../client/protocol/sessions.js';
import { EffectMessage, Fragment } from './messages.proto.js';

/** Multicasts messages in fragments, because an effect's arguments and its result may exceed a message of the ring. */
export class Channel {
  private readonly incomplete = new Map<number, { readonly message: number; readonly parts: Uint8Array[] }>();
  private lastMessage = 0;

  constructor(private readonly multicast: (fragment: Uint8Array) => void) {}

  send(whole: EffectMessage): void {
    const encoded = EffectMessage.encode(whole);
    const message = ++this.lastMessage;
    for (let at = 0, position = 0; at < encoded.length; position++) {
      const bytes = encoded.subarray(at, (at += FRAGMENT_BYTES));
      this.multicast(Fragment.encode({ message, position, last: at >= encoded.length, bytes }));
    }
  }

  /** Returns the message that this fragment completes. One that a partition has left with a gap is dropped. */
  receive(fragment: Uint8Array, node: number): EffectMessage | undefined {
    const { message, position, last, bytes } = Fragment.decode(fragment);
    const begun = position === 0 ? { message, parts: [] as Uint8Array[] } : this.incomplete.get(node);
    this.incomplete.delete(node);
    if (begun?.message !== message || begun.parts.length !== position) return undefined;
    begun.parts.push(bytes);
    if (last) return EffectMessage.decode(concat(begun.parts));
    this.incomplete.set(node, begun);
    return undefined;
  }
}
