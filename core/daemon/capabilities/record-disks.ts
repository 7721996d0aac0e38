import { join } from 'node:path';
import { maskedValue } from '../../base/passwords.js';
import type { RecordDisk, RecordResult } from '../../base/record-disk.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import { RecordDirectory } from '../../platform/record-directory.js';
import type { EventPorts } from './event-ports.js';

/** The capability `recordDisk`. A service's directory outlives its engine, so that the next engine can wait for pending writes. */
export function localRecordDisks(
  stateDir: string,
  nodeId: number,
  ports: EventPorts,
): (user: CapabilityUser) => RecordDisk {
  const directories = new Map<string, RecordDirectory>();
  return (user) => {
    const { service } = user;
    if (!directories.has(service))
      directories.set(service, new RecordDirectory(join(stateDir, `${service}.node${nodeId}.started`)));
    return recordDiskOf(user, ports, directories.get(service));
  };
}

/** A replayed node has no `directory`: its results come from the recording. */
export function recordDiskOf(user: CapabilityUser, ports: EventPorts, directory?: RecordDisk): RecordDisk {
  return {
    submit: (request, done) => {
      const port = ports.once(user, 'a start record', done);
      directory?.submit(request, (result) => port.emit(result, masked(result)));
    },
  };
}

function masked(result: RecordResult): RecordResult {
  const mask = (key: string, value: unknown): unknown => (typeof value === 'string' ? maskedValue(key, value) : value);
  return JSON.parse(JSON.stringify(result, mask)) as RecordResult;
}
