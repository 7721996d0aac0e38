import type { Clock } from '../../base/clock.js';
import type { RecordDisk, RecordRequest, RecordResult } from '../../base/record-disk.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';

const LATENCY_MS = 0.2;

/** The start records of a simulated machine. They survive its daemon. */
export class SimRecords {
  /** As JSON, by service and name. */
  protected readonly stored = new Map<string, Map<string, string>>();
  /** By service: the names of the records of earlier boots. */
  private readonly earlier = new Map<string, Set<string>>();

  /** @internal The machine gets another boot id. */
  reboot(): void {
    for (const [service, records] of this.stored)
      this.earlier.set(service, new Set([...(this.earlier.get(service) ?? []), ...records.keys()]));
    this.stored.clear();
  }

  of(service: string): Map<string, string> {
    if (!this.stored.has(service)) this.stored.set(service, new Map());
    return this.stored.get(service)!;
  }

  /** The capability `recordDisk` of one engine. A request that has not completed is lost with the daemon's clock. */
  diskOf(user: Pick<CapabilityUser, 'service' | 'run'>, clock: Clock): RecordDisk {
    const queue: Parameters<RecordDisk['submit']>[] = [];
    const timer = clock.timer(() => {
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

  /** @internal */
  protected takeExpired(service: string): string[] {
    const expired = [...(this.earlier.get(service) ?? [])];
    this.earlier.delete(service);
    return expired;
  }

  protected run(service: string, request: RecordRequest): RecordResult {
    const stored = this.of(service);
    if (request.op === 'load')
      return {
        records: [...stored].map(([name, json]) => ({ name, value: JSON.parse(json) as unknown })),
        expired: this.takeExpired(service),
      };
    if (request.op === 'write' && request.json === undefined) stored.delete(request.name);
    else if (request.op === 'write') stored.set(request.name, request.json!);
    return {};
  }
}
