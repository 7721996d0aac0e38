import { CommandError, CommandExit, SectorDevice, blockDevices, messageOf } from 'chorale/sdk/cli';
import { blocksOf, labelOf, type Damage, type DiskLabel, type NodeBlock, type Settings } from '../index.js';

/** A quorum disk and its device path. */
export interface FoundDisk extends DiskLabel {
  readonly device: string;
  /** The blocks of nodes 1 to 16, in order. */
  readonly blocks: readonly (NodeBlock | Damage)[];
}

/** The search is inconclusive. */
export class NotPermitted extends CommandError {
  constructor(paths: readonly string[]) {
    super(CommandExit.FAILED, `no quorum disk is found, but this user may not read ${paths.join(', ')}: run as root`);
  }
}

/** The quorum disk on a device, or why there is none. */
export async function probeDevice(path: string): Promise<FoundDisk | string> {
  try {
    await using device = await SectorDevice.open(path);
    const label = await labelOf(device);
    return typeof label === 'string' ? `it ${label}` : { device: path, ...label, blocks: await blocksOf(device) };
  } catch (error) {
    return messageOf(error);
  }
}

/** The quorum disks of this machine. Rejects with a CommandError if there is none, and not all devices could be read. */
export async function findDisks(devices: readonly string[] = blockDevices()): Promise<FoundDisk[]> {
  const disks: FoundDisk[] = [];
  const closed: string[] = [];
  for (const path of devices) {
    const found = await probeDevice(path);
    if (typeof found !== 'string') disks.push(found);
    else if (found.startsWith('EACCES')) closed.push(path);
  }
  if (disks.length > 0 || closed.length === 0) return disks;
  throw new NotPermitted(closed);
}

/** The path of the configured quorum disk. */
export async function deviceWith(
  { label, device }: Pick<Settings, 'label' | 'device'>,
  devices?: readonly string[],
): Promise<string> {
  if (label === undefined) return device!;
  const paths = (await findDisks(devices)).filter((disk) => disk.label === label).map((disk) => disk.device);
  if (paths.length === 1) return paths[0]!;
  const text =
    paths.length === 0
      ? `no block device has a quorum disk "${label}": "chorale qdisk list" shows those there are, and "device" in place of the label names a plain file`
      : `several devices have a quorum disk "${label}" (${paths.join(', ')}): name one as "device", without a label`;
  throw new CommandError(CommandExit.FAILED, text);
}
