import { join } from 'node:path';
import { diskDirectoryOf, type ServiceDisk } from '../../base/service-disk.js';
import type { CapabilityUser } from '../../host/capabilities.js';
import { DirectoryDisk } from '../../platform/directory-disk.js';
import type { EventPorts } from './event-ports.js';

/** The capability `disk`. A service's directory outlives its engine, so that the next engine can wait for pending writes. */
export function localDisks(
  stateDir: string,
  nodeId: number,
  ports: EventPorts,
  holdLock?: () => Promise<void>,
): (user: CapabilityUser) => ServiceDisk {
  const disks = new Map<string, DirectoryDisk>();
  return (user) => {
    let disk: DirectoryDisk | undefined;
    let hasEnded = false;
    user.onEnd(() => {
      hasEnded = true;
      disk?.release();
    });
    return {
      submit: (request, done) => {
        if (hasEnded) return;
        if (disk === undefined) {
          disk =
            disks.get(user.service) ??
            new DirectoryDisk(join(stateDir, diskDirectoryOf(user.service, nodeId)), holdLock);
          disks.set(user.service, disk);
        }
        const port = ports.open(user, 'a disk request', done);
        disk.submit(request, (result) => {
          if (!hasEnded) port.emit(result);
          port.close();
        });
      },
    };
  };
}
