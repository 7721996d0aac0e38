import type { RingId } from '../../../../core/base/ring.js';
import { readU64, senderOf } from '../../../../core/totem/wire/header.js';
import { mcastGuarantee, mcastOriginator, mcastSeq } from '../../../../core/totem/wire/mcast.js';

export interface McastHeader {
  readonly sender: number;
  readonly target: number;
  readonly encapsulated: number;
  readonly originator: number;
  readonly seq: number;
  readonly counter: number;
  readonly ringId: RingId;
  readonly nodeId: number;
  readonly guarantee: number;
}

export function decodeMcastHeader(view: DataView, offset: number, littleEndian: boolean): McastHeader {
  return {
    sender: senderOf(view, offset, littleEndian),
    target: view.getUint32(offset + 9, littleEndian),
    encapsulated: view.getUint8(offset + 4),
    originator: mcastOriginator(view, offset, littleEndian),
    seq: mcastSeq(view, offset, littleEndian),
    counter: view.getInt32(offset + 21, littleEndian),
    ringId: {
      representative: view.getUint32(offset + 25, littleEndian),
      seq: readU64(view, offset + 29, littleEndian),
    },
    nodeId: view.getUint32(offset + 37, littleEndian),
    guarantee: mcastGuarantee(view, offset, littleEndian),
  };
}
