import type { SharedDisk } from './engine/contracts.js';
import { readLabel, writeLabel, type DiskLabel } from './layout-label.js';
import type { Damage } from './layout-block.js';
import { idleBlock, readNodeBlock, writeNodeBlock, type NodeBlock } from './layout-status.js';
import { MAX_NODES, minDiskBytes, slotOffset } from './layout.js';

/** A block device or regular file, accessed without the page cache. */
export interface Device {
  readonly sectorBytes: number;
  readonly bytes: number;
  /** Reads `length` bytes from the offset `at`. */
  read(at: number, length: number): Promise<Uint8Array>;
  /** Whole sectors. */
  write(at: number, bytes: Uint8Array): Promise<void>;
}

/** Reads the label in the device's first sector, or says why that is none. */
export async function labelOf(device: Device): Promise<DiskLabel | Damage> {
  return readLabel(await device.read(0, device.sectorBytes));
}

/** Opens the shared disk. Rejects with a descriptive Error if the device is not a usable quorum disk. */
export async function openDisk(device: Device): Promise<SharedDisk & { readonly label: DiskLabel }> {
  checkLength(device);
  const label = await labelOf(device);
  if (typeof label === 'string')
    throw new Error(`it ${label}, and is not a quorum disk: "chorale qdisk make" makes one`);
  const { sectorBytes } = device;
  if (label.sectorBytes !== sectorBytes) {
    throw new Error(
      `it was made with sectors of ${label.sectorBytes} bytes and has ${sectorBytes} here, so nodes would use different ` +
        'offsets: format it again on a node that sees the same sector size as all others',
    );
  }
  return {
    label,
    sectorBytes,
    read: () => readSlots(device),
    write: (node, sector) => device.write(slotOffset(node, sectorBytes), sector),
  };
}

/** The blocks of all nodes, or what is wrong with them. */
export async function blocksOf(device: Device): Promise<(NodeBlock | Damage)[]> {
  return (await readSlots(device)).map((sector, index) => readNodeBlock(sector, index + 1));
}

function checkLength({ bytes, sectorBytes }: Device): void {
  const min = minDiskBytes(sectorBytes);
  if (bytes < min) throw new Error(`it is ${bytes} bytes long, and a quorum disk has ${min} at least`);
}

async function readSlots(device: Device): Promise<Uint8Array[]> {
  const { sectorBytes } = device;
  const first = slotOffset(1, sectorBytes);
  const all = await device.read(first, MAX_NODES * first);
  return Array.from({ length: MAX_NODES }, (_, index) => all.subarray(index * first, index * first + sectorBytes));
}

/** Describes data that formatting would destroy; undefined if there are only zeros. */
export async function contentOf(device: Device): Promise<string | undefined> {
  checkLength(device);
  const label = await labelOf(device);
  if (typeof label !== 'string') return `the quorum disk "${label.label}"`;
  const all = await device.read(0, minDiskBytes(device.sectorBytes));
  return all.every((byte) => byte === 0) ? undefined : 'data other than zeros';
}

/** Formats a device as a quorum disk, whatever it holds. The label is written last, so a labelled disk is complete. */
export async function makeDisk(
  device: Device,
  { label, host, created }: Omit<DiskLabel, 'sectorBytes'>,
): Promise<void> {
  const { sectorBytes } = device;
  await device.write(0, new Uint8Array(sectorBytes));
  for (let node = 1; node <= MAX_NODES; node++) {
    await device.write(slotOffset(node, sectorBytes), writeNodeBlock(idleBlock(node, created), sectorBytes));
  }
  await device.write(0, writeLabel({ label, host, created, sectorBytes }));
}
