import { join } from 'node:path';
import { diskDirectoryOf, snapshotDirectoryOf, type ServiceDisk } from '../../base/service-disk.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import { DirectoryDisk } from '../../platform/directory-disk.js';
import type { EventPorts } from './event-ports.js';

type Disks = (user: CapabilityUser) => ServiceDisk;
type HoldLock = () => Promise<void>;

/** The capability `disk`. */
export function localDisks(stateDir: string, nodeId: number, ports: EventPorts, holdLock?: HoldLock): Disks {
  return disksAt((service) => join(stateDir, diskDirectoryOf(service, nodeId)), ports, holdLock);
}

/** The capability `snapshotDisk`. */
export function localSnapshotDisks(stateDir: string, nodeId: number, ports: EventPorts, holdLock?: HoldLock): Disks {
  return disksAt((service) => join(stateDir, snapshotDirectoryOf(service, nodeId)), ports, holdLock);
}

/** A service's directory outlives its engine, so that the next engine can wait for pending writes. */
function disksAt(pathOf: (service: string) => string, ports: EventPorts, holdLock?: HoldLock): Disks {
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
          disk = disks.get(user.service) ?? new DirectoryDisk(pathOf(user.service), holdLock);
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
