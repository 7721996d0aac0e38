import type { SharedDisk } from '../../../../plugins/cman/qdisk/engine/contracts.js';
import { DiskState, idleBlock, readNodeBlock, writeNodeBlock } from '../../../../plugins/cman/qdisk/layout-status.js';
import { MAX_NODES } from '../../../../plugins/cman/qdisk/layout.js';
import type { Random } from '../../../../core/sdk/testing/random.js';
import type { Scheduler } from '../../../../core/sdk/testing/scheduler.js';

const SECTOR_BYTES = 512;

/** What is wrong with the way of a node to the disk. One that is blind sees of others what was there before, and its own place as it is. */
export type Trouble = 'hangs' | 'fails' | 'lies' | 'tears' | 'is blind';

/** A disk that several nodes share. Reads and writes take a few milliseconds, and happen at some moment of them. */
export class SimulatedDisk {
  readonly sectors = Array.from({ length: MAX_NODES }, (_, index) =>
    writeNodeBlock(idleBlock(index + 1, 0), SECTOR_BYTES),
  );
  /** Nodes that write as the original does: a new master says one look later who may count the votes. */
  readonly originals = new Set<number>();

  constructor(
    readonly scheduler: Scheduler,
    readonly random: Random,
  ) {}
}

/** One node's way to the disk. */
export class DiskPath implements SharedDisk {
  readonly sectorBytes = SECTOR_BYTES;
  private wrong: Trouble | undefined;
  private old: readonly Uint8Array[] = [];
  private held: (() => void)[] = [];

  constructor(
    private readonly disk: SimulatedDisk,
    private readonly node: number,
    /** Does something on the node, once it runs. */
    private readonly onNode: (action: () => void) => void,
  ) {}

  /** A way that works again does what was asked of it meanwhile. */
  set trouble(trouble: Trouble | undefined) {
    this.wrong = trouble;
    this.old = [...this.disk.sectors];
    if (trouble !== 'hangs') for (const action of this.held.splice(0)) action();
  }

  read(): Promise<readonly Uint8Array[]> {
    return this.transfer(() => {
      const now = [...this.disk.sectors];
      if (this.wrong === 'lies') return [...this.old];
      if (this.wrong === 'is blind') return now.map((sector, i) => (i === this.node - 1 ? sector : this.old[i]!));
      return now;
    });
  }

  write(node: number, sector: Uint8Array): Promise<void> {
    return this.transfer(() => {
      const { sectors } = this.disk;
      const whole = this.disk.originals.has(node) ? asOriginal(sector, sectors[node - 1]!, node) : sector.slice();
      if (this.wrong === 'tears') whole.set(sectors[node - 1]!.subarray(0, 60));
      sectors[node - 1] = whole;
    });
  }

  private transfer<T>(act: () => T): Promise<T> {
    const { scheduler, random } = this.disk;
    return new Promise((resolve, reject) => {
      const happen = (): void => {
        if (this.wrong === 'hangs') return void this.held.push(happen);
        if (this.wrong === 'fails') return this.onNode(() => reject(new Error('EIO: i/o error')));
        const result = act();
        scheduler.call(scheduler.now + random.uniform(0, 20), () => this.onNode(() => resolve(result)));
      };
      scheduler.call(scheduler.now + random.uniform(0, 20), happen);
    });
  }
}

function asOriginal(sector: Uint8Array, before: Uint8Array, node: number): Uint8Array {
  const [block, last] = [readNodeBlock(sector, node), readNodeBlock(before, node)];
  if (typeof block === 'string' || block.state !== DiskState.MASTER) return sector.slice();
  const isNew = typeof last === 'string' || last.state !== DiskState.MASTER;
  return isNew ? writeNodeBlock({ ...block, quorate: [] }, SECTOR_BYTES) : sector.slice();
}
