import type { Clock } from '../base/clock.js';
import type { RecordDisk, RecordRequest, RecordResult } from '../base/record-disk.js';
import type { CapabilityUser } from '../host/capabilities.js';

const LATENCY_MS = 0.2;

/** The start records of a simulated machine. They survive its daemon. */
export class SimRecords {
  /** `full` fails the writes, `unreadable` every request. */
  trouble: 'full' | 'unreadable' | 'hangs' | undefined;
  private current = new Map<string, Map<string, string>>();
  private readonly earlier = new Map<string, Map<string, string>>();

  /** A service's records as JSON, by name. A test damages one by storing an empty text. */
  of(service: string): Map<string, string> {
    if (!this.current.has(service)) this.current.set(service, new Map());
    return this.current.get(service)!;
  }

  /** The machine gets another boot id. */
  reboot(): void {
    for (const [service, records] of this.current)
      this.earlier.set(service, new Map([...(this.earlier.get(service) ?? []), ...records]));
    this.current = new Map();
  }

  /** The capability `recordDisk` of one engine. A request that has not completed is lost with the daemon's clock. */
  diskOf(user: Pick<CapabilityUser, 'service' | 'run'>, clock: Clock): RecordDisk {
    const queue: Parameters<RecordDisk['submit']>[] = [];
    const timer = clock.timer(() => {
      if (this.trouble === 'hangs') return timer.start(100);
      for (const [request, done] of queue.splice(0)) {
        const result = this.run(user.service, request);
        user.run('a start record', () => done(result));
      }
    });
    return {
      submit: (request, done) => {
        if (queue.push([request, done]) === 1) timer.start(LATENCY_MS);
      },
    };
  }

  private run(service: string, request: RecordRequest): RecordResult {
    const stored = this.of(service);
    if (this.trouble === 'unreadable') return { error: 'EIO: the simulated disk has failed' };
    if (request.op === 'load') {
      const expired = [...(this.earlier.get(service)?.keys() ?? [])];
      this.earlier.delete(service);
      const records = [...stored].map(([name, json]) =>
        json === '' ? { name, error: 'the simulated record is damaged' } : { name, value: JSON.parse(json) as unknown },
      );
      return { records, expired };
    }
    if (request.op === 'write' && request.json === undefined) stored.delete(request.name);
    else if (this.trouble === 'full') return { error: 'the simulated disk is full' };
    else if (request.op === 'write') stored.set(request.name, request.json!);
    return {};
  }
}
