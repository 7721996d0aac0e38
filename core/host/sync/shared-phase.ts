import type { RingId } from '../../base/ring.js';
import { SHARED_SERVICE_ID } from '../../base/service-table.js';
import type { SyncParticipant } from '../sync/participant.js';
import type { SyncEngine } from '../sync/sync-engine.js';

/** Adds services to synchronization. Those with the shared id have one phase together, because a phase belongs to an id. */
export class SharedPhase implements SyncParticipant {
  readonly id = SHARED_SERVICE_ID;
  readonly name = 'without an id';
  private readonly services = new Set<SyncParticipant>();
  /** The services that take part in the current synchronization, and those of them that have more to send. */
  private initialized = new Set<SyncParticipant>();
  private sending = new Set<SyncParticipant>();

  constructor(private readonly sync: Pick<SyncEngine, 'add' | 'remove'>) {}

  add(service: SyncParticipant): void {
    if (service.id !== this.id) return this.sync.add(service);
    if (this.services.add(service).size === 1) this.sync.add(this);
  }

  remove(service: SyncParticipant): void {
    if (service.id !== this.id) return this.sync.remove(service.id);
    for (const set of [this.services, this.initialized, this.sending]) set.delete(service);
    if (this.services.size === 0) this.sync.remove(this.id);
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.initialized = new Set(this.services);
    this.sending = new Set(this.services);
    for (const service of this.initialized) service.syncInit(transitional, members, ringId);
  }

  syncProcess(): boolean {
    for (const service of this.sending) if (service.syncProcess()) this.sending.delete(service);
    return this.sending.size === 0;
  }

  syncActivate(): void {
    for (const service of this.initialized) service.syncActivate();
  }

  syncAbort(): void {
    for (const service of this.initialized) service.syncAbort();
  }
}
