import type { KeyHolder, KeyOrder, KeyState } from '../../../../core/features/management/keys/coordinator.js';
import type { Daemon } from './daemon.js';

const ORDER_MS = 10;

/** A host's key files during `chorale key rotate`. The cfg service changes the ring's key. */
export class SimulatedKeyHolder implements KeyHolder {
  readonly nodeId: number;
  private staged: string | undefined;

  constructor(private readonly daemon: Daemon) {
    this.nodeId = daemon.id;
  }

  get state(): KeyState {
    const { host, keys } = this.daemon;
    return { installed: host.key, staged: this.staged, loaded: [...new Set([keys.sending, ...keys.accepted])] };
  }

  async order(order: KeyOrder): Promise<void> {
    const { cluster, host, keys } = this.daemon;
    await cluster.sleep(ORDER_MS);
    if (order.kind === 'await') return cluster.when(() => keys.accepted.join() === order.id);
    if (order.kind === 'install' && host.key !== order.id) host.key = this.staged!;
    this.staged = order.kind === 'stage' ? order.key : undefined;
    if (order.kind === 'install') await this.daemon.reload();
  }
}
