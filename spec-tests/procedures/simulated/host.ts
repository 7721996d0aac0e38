import type { ClusterConfig } from '../../../core/config/model.js';
import { simulatedAddress } from '../../../core/sim/core-services.js';
import { FILE, fakeHost } from '../../config/host.js';
import type { Daemon } from './daemon.js';
import type { Release } from './release.js';

/** The state that outlasts a daemon, apart from its state directory. */
export class Host {
  daemon: Daemon | undefined;
  /** The text of corosync.conf. */
  file = '';
  /** A key is its own id. */
  key = '1111111111111111';
  boots = 0;
  /** It has lost power or its network, so that nothing tells the others. */
  isCutOff = false;
  /** It has failed in this run, and so may be fenced. */
  hasFailed = false;

  constructor(
    readonly id: number,
    public release: Release,
  ) {}

  async load(text = this.file): Promise<ClusterConfig> {
    const file = new this.release.ConfigText(Buffer.from(text), FILE);
    const { config } = await this.release.loadConfig(
      { name: FILE, read: async (report) => ({ root: file.tree(report) }) },
      fakeHost({ local: [simulatedAddress(this.id)] }),
    );
    return config;
  }
}
