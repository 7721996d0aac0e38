import { StartRecords, type RecordDisk } from 'chorale/sdk/agents';
import type { Fencing, PluginContext } from 'chorale/sdk/engine';
import type { Service } from '../configuration/types.js';
import type { Cluster } from '../model/cluster.js';
import { resourceIdsOf } from './configurations.js';
import { fencedAt } from './derived-flags.js';

/** The name of the record about the boot itself. A service's name has a colon. */
const BOOT = 'boot';

interface Holding {
  readonly service: Service;
  /** The cluster's time, for comparison with this node's last fencing. */
  readonly sinceMs: number;
  readonly isOverridden?: boolean;
}

type Stored = Partial<Holding> & { readonly isComplete?: boolean; readonly ended?: readonly string[] };

/** The services that this node has started or found since it booted, and has not stopped. Each has a start record. */
export class Holdings {
  /** The start records cover the whole boot. Otherwise a manager that writes none, like the original, may have started services. */
  isComplete = false;
  /** An earlier engine of this boot kept start records. */
  isContinued = false;
  /** The services whose definition is that of an earlier engine. */
  readonly inherited = new Set<string>();
  private readonly records: StartRecords<Stored>;
  /** Unlike `records`, it also works while the disk cannot be read. */
  private readonly held = new Map<string, Holding>();
  /** The services whose record was removed. They are stored, because the cluster may learn of a stop only from the next engine. */
  private readonly ended = new Set<string>();
  private isLoaded = false;

  constructor(
    private readonly context: PluginContext,
    disk: RecordDisk,
    private readonly fencing: () => Fencing | undefined,
    private readonly cluster: () => Cluster,
    events: { loaded(): void; changed(): void },
  ) {
    this.records = new StartRecords<Stored>({
      disk,
      clock: context.clock,
      log: context.log,
      isValid: ({ isComplete, service, sinceMs }) =>
        isComplete !== undefined || (typeof sinceMs === 'number' && resourceIdsOf(service!.root).length > 0),
      changed: () => {
        if (this.records.isLoaded && !this.isLoaded) {
          this.takeRecords();
          events.loaded();
        }
        events.changed();
      },
    });
  }

  /** The first attempt to read the records has ended. */
  get isReady(): boolean {
    return this.isLoaded || this.failure !== undefined;
  }

  get isIdle(): boolean {
    return this.records.isIdle;
  }

  get failure(): string | undefined {
    return this.records.failure;
  }

  /** Of the records that can be read. */
  get names(): Iterable<string> {
    return this.held.keys();
  }

  /** The services that may run here, without those that an operator answers for; undefined until the records are read. */
  get active(): string[] | undefined {
    return this.isLoaded ? this.records.names.filter((name) => name !== BOOT && !this.isOverridden(name)) : undefined;
  }

  load(): void {
    this.records.load();
  }

  definitionOf(name: string): Service | undefined {
    return this.held.get(name)?.service;
  }

  /** The reason why the service's record cannot be read. */
  errorOf(name: string): string | undefined {
    return this.records.errorOf(name);
  }

  /** The service must not start elsewhere before it has stopped here. */
  holds(name: string): boolean {
    return this.errorOf(name) !== undefined || (this.held.has(name) && !this.isReleased(name));
  }

  /** Fencing or an operator has ended the hold. Neither need have stopped the service, so the next probe still uses its record. */
  isReleased(name: string): boolean {
    return this.isOverridden(name) || this.wasFenced(name);
  }

  /** Fabric fencing ends no hold: the port opens when the last record is gone, so only a stop may remove one. */
  wasFenced(name: string): boolean {
    if ((this.fencing()?.fabricPort ?? 'open') !== 'open') return false;
    return (this.held.get(name)?.sinceMs ?? Infinity) < fencedAt(this.cluster(), this.context.nodeId);
  }

  isOverridden(name: string): boolean {
    return this.held.get(name)?.isOverridden === true;
  }

  /** Nothing is left of any start on this node. */
  isClear(name: string): boolean {
    return !this.held.has(name) && !this.records.has(name) && (this.isComplete || this.ended.has(name));
  }

  hold(service: Service, done?: (error?: string) => void): void {
    const { name } = service;
    const cluster = this.cluster();
    if (this.definitionOf(name) !== service) this.inherited.delete(name);
    else if (done === undefined && this.holds(name)) return;
    this.save({ service, sinceMs: Math.max(cluster.timeMs, fencedAt(cluster, this.context.nodeId)) }, done);
  }

  /** An operator has disabled the service after a failed stop, and so answers for it. */
  override(name: string): void {
    const holding = this.held.get(name);
    if (holding === undefined) this.drop(name);
    else this.save({ ...holding, isOverridden: true });
  }

  drop(name: string): void {
    if (this.held.delete(name) && !this.isComplete && !this.ended.has(name))
      this.records.save(BOOT, { isComplete: false, ended: [...this.ended.add(name)] });
    this.inherited.delete(name);
    this.records.remove(name);
  }

  private save(holding: Holding, done?: (error?: string) => void): void {
    this.held.set(holding.service.name, holding);
    this.records.save(holding.service.name, holding, done);
  }

  private takeRecords(): void {
    const { records, held } = this;
    this.isLoaded = true;
    this.isComplete = records.get(BOOT)?.isComplete ?? records.expired.includes(BOOT);
    this.isContinued = records.get(BOOT) !== undefined;
    if (!this.isContinued) records.save(BOOT, { isComplete: this.isComplete });
    for (const name of records.names.filter((one) => one !== BOOT)) {
      const { service, sinceMs = 0, isOverridden = false } = records.get(name) ?? {};
      if (service !== undefined) held.set(name, { service, sinceMs, isOverridden });
      this.inherited.add(name);
    }
    for (const [name, holding] of held) if (!records.has(name)) this.save(holding);
    for (const name of records.expired.concat(records.get(BOOT)?.ended ?? [])) this.ended.add(name);
  }
}
