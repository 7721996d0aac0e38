import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** The top bit of a P_Key is the kind of membership, not part of the partition's number. */
const PARTITION_MASK = 0x7fff;

/** A warning if an IPoIB interface is in another partition than the first of its port, which is the one that frames use. */
export function partitionWarning(interfaceName: string, netDirectory = '/sys/class/net'): string | undefined {
  const directory = join(netDirectory, interfaceName);
  const read = (...path: string[]): string => readFileSync(join(directory, ...path), 'utf8').trim();
  try {
    const own = read('pkey');
    const [card] = readdirSync(join(directory, 'device/infiniband'));
    const first = read('device/infiniband', card!, 'ports', `${Number(read('dev_port')) + 1}`, 'pkeys/0');
    if ((Number(own) & PARTITION_MASK) === (Number(first) & PARTITION_MASK)) return undefined;
    return (
      `${interfaceName} is in InfiniBand partition ${own}, but "transport: iba" sends in the port's first partition, ${first}: ` +
      'use an address in that partition, or "transport: knet"'
    );
  } catch {
    // Interfaces other than IPoIB have none of these files.
    return undefined;
  }
}
