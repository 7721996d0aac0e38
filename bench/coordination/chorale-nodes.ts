import { join } from 'node:path';
import { connect, type Cluster } from 'chorale';
import { configFile, instanceOf, makeLayout, type LoopbackLayout } from '../../core/platform/loopback-layout.js';
import { extendConfiguration } from '../loopback-config.js';
import { inCheckout } from '../checkout.js';
import { NODES, type Client, type Servers, type System } from './system.js';

/** Three daemons of this build on loopback addresses, with votequorum. */
export class ChoraleNodes implements System {
  private constructor(
    readonly servers: Servers,
    private readonly layout: LoopbackLayout,
  ) {}

  /** With `realTime`, the daemons run at their default priority. */
  static async start(servers: Servers, directory: string, realTime = false, sections = ''): Promise<ChoraleNodes> {
    const nodes = new ChoraleNodes(servers, await makeLayout(directory));
    for (const node of NODES) {
      const file = configFile(nodes.layout, node);
      extendConfiguration(file, `quorum {\n  provider: corosync_votequorum\n}\n${sections}`, realTime);
      nodes.start(node);
    }
    return nodes;
  }

  start(node: number): void {
    const args = [
      inCheckout('dist/core/cli/choraled.js'),
      '-f',
      '-c',
      configFile(this.layout, node),
      '-i',
      instanceOf(node),
    ];
    this.servers.start(node, process.execPath, args, { CHORALE_RUN_DIR: this.layout.runDirectory });
  }

  socket(node: number): string {
    return join(this.layout.runDirectory, `choraled-${instanceOf(node)}.sock`);
  }

  stateDirectory(node: number): string {
    return join(this.layout.directory, `state-${node}`);
  }

  connect(node: number): Promise<Cluster> {
    return connect({ path: this.socket(node) });
  }

  /** The ring's representative. */
  async leader(): Promise<number> {
    return 1;
  }

  async client(node: number): Promise<Client> {
    const cluster = await this.connect(node);
    return {
      put: (key, value) => cluster.map.set(key, value),
      lockCycle: () => cluster.withLock('lock', {}, () => undefined),
    };
  }
}
