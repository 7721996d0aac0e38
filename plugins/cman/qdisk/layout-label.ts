import { Fields } from '../libcman/fields.js';
import { Damage, decodeBlock, encodeBlock } from './layout-block.js';
import { MIN_SECTOR_BYTES } from './layout.js';

/** The disk's header block. */
export interface DiskLabel {
  readonly label: string;
  /** The host that made it. */
  readonly host: string;
  /** Seconds since 1970. */
  readonly created: number;
  /** The sector size at creation. A different size would move the nodes' blocks. */
  readonly sectorBytes: number;
}

const MAGIC = 0xeb7a_62c2;
const OLD_MAGIC = 0x3911_9fcd;
/** Marks a header that records the sector size. */
const VERSION = 0x389f_abc4;
const DATA_BYTES = 272;
const HOST = { at: 16, bytes: 128 };
const LABEL = { at: 144, bytes: 120 };

/** One byte is reserved for the NUL. */
export const MOST_LABEL_BYTES = LABEL.bytes - 1;

export function writeLabel({ label, host, created, sectorBytes }: DiskLabel): Uint8Array {
  const data = new Uint8Array(DATA_BYTES);
  const view = new DataView(data.buffer);
  view.setUint32(0, MAGIC);
  view.setUint32(4, VERSION);
  view.setBigUint64(8, BigInt(created));
  new TextEncoder().encodeInto(host, data.subarray(HOST.at, HOST.at + HOST.bytes - 1));
  new TextEncoder().encodeInto(label, data.subarray(LABEL.at, LABEL.at + MOST_LABEL_BYTES));
  view.setUint32(264, sectorBytes);
  return encodeBlock(data, sectorBytes, created);
}

export function readLabel(sector: Uint8Array): DiskLabel | Damage {
  const data = decodeBlock(sector);
  if (typeof data === 'string') return data;
  if (data.length < DATA_BYTES) return Damage.MISPLACED;
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  const magic = view.getUint32(0);
  if (magic === OLD_MAGIC) return Damage.OLD;
  if (magic !== MAGIC) return Damage.MISPLACED;
  const fields = new Fields(DATA_BYTES, data);
  return {
    label: fields.text(LABEL.at, LABEL.bytes),
    host: fields.text(HOST.at, HOST.bytes),
    created: Number(view.getBigUint64(8)),
    sectorBytes: view.getUint32(4) === VERSION ? view.getUint32(264) : MIN_SECTOR_BYTES,
  };
}
