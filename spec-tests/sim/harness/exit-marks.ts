import type { CapabilityUser } from '../../../core/host/capabilities.js';
import type { SimDisk } from '../../../core/sim/sim-disk.js';

/** The capability `markExit` of simulated machines. */
export class ExitMarks {
  /** By node: the key that its running daemon has asked for. */
  private readonly keys = new Map<number, string>();

  constructor(private readonly diskOf: (nodeId: number) => SimDisk) {}

  /** Call it for each start of a daemon. */
  capabilityOf(nodeId: number) {
    this.keys.delete(nodeId);
    return ({ service }: CapabilityUser) =>
      (key: string): void => {
        this.keys.set(nodeId, `${service}.${key}`);
        this.write(nodeId, '');
      };
  }

  /** The daemon has ended, and its machine still runs. */
  set(nodeId: number): void {
    this.write(nodeId, 'ended\n');
  }

  private write(nodeId: number, text: string): void {
    const key = this.keys.get(nodeId);
    if (key !== undefined) this.diskOf(nodeId).put(key, new TextEncoder().encode(text));
  }
}
