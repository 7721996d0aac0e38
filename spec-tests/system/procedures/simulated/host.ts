import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import { simulatedAddress } from '../../../../core/sdk/testing/core-services.js';
import type { SimMachine } from '../../../../core/sdk/testing/machine/machine.js';
import { FILE, fakeHost } from '../../../core/daemon/config/host.js';
import type { Daemon } from './daemon.js';
import type { Release } from './release.js';

/** A machine with its release and its key. */
export class Host {
  daemon: Daemon | undefined;
  /** A key is its own id. */
  key = '1111111111111111';
  boots = 0;
  /** It has failed in this run, and so may be fenced. */
  hasFailed = false;

  constructor(
    readonly id: number,
    readonly machine: SimMachine,
    public release: Release,
  ) {
    machine.hasPower = true;
  }

  /** The text of corosync.conf. */
  get file(): string {
    return this.machine.configuration;
  }

  set file(text: string) {
    this.machine.configuration = text;
  }

  /** Ends all programs, and changes the boot id. Call it when the daemon has ended. */
  reboot(): void {
    this.machine.losePower();
    this.machine.hasPower = true;
  }

  async load(text = this.file): Promise<ClusterConfig> {
    const file = new this.release.ConfigText(Buffer.from(text), FILE);
    const { config } = await this.release.loadConfig(
      { name: FILE, read: async (report) => ({ root: file.tree(report) }) },
      fakeHost({ local: [simulatedAddress(this.id)] }),
    );
    return config;
  }
}
