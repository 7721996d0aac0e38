import { FrameType } from '../../../../core/totem/wire/header.js';
import { SEQUENCER_FRAME_BYTES, SequencerKind } from '../../../../core/totem/wire/sequencer-frame.js';
import { Rings } from './rings.js';

export interface Datagram {
  readonly from: number;
  readonly to: number;
  readonly kind: keyof typeof FrameType | keyof typeof SequencerKind;
  readonly bytes: Uint8Array;
}

const TYPES = Object.keys(FrameType) as (keyof typeof FrameType)[];
const KINDS = Object.keys(SequencerKind) as (keyof typeof SequencerKind)[];

/** Rings on a network that moves in whole hops, while the nodes take no time. */
export class DistantRings extends Rings {
  hopMs = 1;
  hops = 0;
  /** The hops after which each copy of a datagram arrives. */
  route: (datagram: Datagram) => readonly number[] = () => [1];
  private readonly inFlight = new Map<number, Datagram[]>();

  override run(milliseconds: number): void {
    for (let left = milliseconds; left > 0; left -= this.hopMs) this.hop();
  }

  hop(): void {
    this.clock.advance(0);
    for (const [from, { transport }] of this.nodes) {
      for (const bytes of transport.toSelf.splice(0)) this.post({ from, to: from, kind: kindOf(bytes), bytes }, 1);
      for (const { to: target, bytes } of transport.sent.splice(0)) {
        for (const to of target === 'all' ? this.ids : [target]) {
          if (to === from || !this.nodes.has(from) || this.lost(from, to, bytes[3]!)) continue;
          const datagram = { from, to, kind: kindOf(bytes), bytes };
          for (const hops of this.route(datagram)) this.post(datagram, hops);
        }
      }
    }
    this.clock.advance(this.hopMs);
    for (const { to, bytes } of this.inFlight.get(++this.hops) ?? []) this.nodes.get(to)?.receive(bytes);
    this.inFlight.delete(this.hops);
  }

  private post(datagram: Datagram, hops: number): void {
    const at = this.hops + hops;
    if (!this.inFlight.has(at)) this.inFlight.set(at, []);
    this.inFlight.get(at)!.push(datagram);
  }
}

function kindOf(bytes: Uint8Array): Datagram['kind'] {
  const type = TYPES[bytes[3]!]!;
  return type === 'HOLD_CANCEL' && bytes.length === SEQUENCER_FRAME_BYTES ? KINDS[bytes[25]! - 1]! : type;
}
