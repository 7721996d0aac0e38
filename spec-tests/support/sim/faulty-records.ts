import type { Clock } from '../../../core/base/clock.js';
import type { RecordDisk, RecordRequest, RecordResult } from '../../../core/base/record-disk.js';
import type { CapabilityUser } from '../../../core/host/contract/capabilities.js';
import type { SimDisk } from '../../../core/sdk/testing/sim-disk.js';
import { SimRecords } from '../../../core/sdk/testing/sim-records.js';

/** Start records on a machine that reboots, and whose disk fails. A test damages one by storing an empty text. */
export class FaultyRecords extends SimRecords {
  /** `full` fails the writes, `unreadable` every request. */
  trouble: 'full' | 'unreadable' | 'hangs' | undefined;

  override diskOf(user: Pick<CapabilityUser, 'service' | 'run'>, clock: Clock): RecordDisk {
    const timer: Clock['timer'] = (complete) => {
      const held = clock.timer((): void => (this.trouble === 'hangs' ? held.start(100) : complete()));
      return held;
    };
    return super.diskOf(user, { now: () => clock.now(), timer });
  }

  protected override run(service: string, request: RecordRequest): RecordResult {
    if (this.trouble === 'unreadable') return { error: 'EIO: the simulated disk has failed' };
    if (request.op !== 'load') {
      const isRemoval = request.op === 'write' && request.json === undefined;
      return this.trouble === 'full' && !isRemoval
        ? { error: 'the simulated disk is full' }
        : super.run(service, request);
    }
    const records = [...this.of(service)].map(([name, json]) =>
      json === '' ? { name, error: 'the simulated record is damaged' } : { name, value: JSON.parse(json) as unknown },
    );
    return { records, expired: this.takeExpired(service) };
  }
}

/** The records of a disk that was given `FaultyRecords` before its node started. */
export function recordsOf({ records }: SimDisk): FaultyRecords {
  if (records instanceof FaultyRecords) return records;
  throw new Error('this disk has no FaultyRecords');
}
