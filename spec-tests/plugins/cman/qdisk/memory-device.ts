import type { Device } from '../../../../plugins/cman/qdisk/device.js';

/** A device that all nodes of a simulation share. It answers at once. */
export class MemoryDevice implements Device {
  readonly sectorBytes = 512;
  readonly bytes = 73_728;
  private readonly memory = new Uint8Array(this.bytes);

  read(at: number, length: number): Promise<Uint8Array> {
    return Promise.resolve(this.memory.slice(at, at + length));
  }

  write(at: number, bytes: Uint8Array): Promise<void> {
    this.memory.set(bytes, at);
    return Promise.resolve();
  }
}
