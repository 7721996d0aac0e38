import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect, type Cluster } from 'chorale';
import type { DeploymentView } from '../../../../../core/client/protocol/deployment.js';
import { TestCluster } from '../../../cli/processes.js';
import { socketIn } from '../satellite-daemon.js';
import { range } from '../../../../support/effort.js';

/** The source of a service whose `add` returns the new count and `mark`. */
export function counterSource(name: string, mark: string, fields = '', before = ''): string {
  return `import { defineService } from 'chorale/sdk';
${before}
export default defineService({
  name: '${name}', ${fields}
  changes: {
    add({ state }) {
      state.set('count', (state.get('count') ?? 0) + 1);
      return [state.get('count'), '${mark}'];
    },
  },
});
`;
}

/** Daemons that accept deployments. */
export class ManagedDaemons {
  private readonly clients: Cluster[] = [];

  private constructor(readonly cluster: TestCluster) {}

  /** @param system more lines of each node's system section */
  static async make(
    nodes: number,
    system: (node: number) => string = () => 'manage_config: yes',
  ): Promise<ManagedDaemons> {
    const daemons = new ManagedDaemons(await TestCluster.make({ nodes, quorum: ['provider: corosync_votequorum'] }));
    for (const node of range(1, nodes)) {
      daemons.cluster.configure(node, ['token: 3000', 'config_version: 1']);
      daemons.edit(node, (text) => text.replace('system {', `$&\n${system(node)}`));
    }
    return daemons;
  }

  edit(node: number, change: (text: string) => string): void {
    const file = this.cluster.configFile(node);
    writeFileSync(file, change(readFileSync(file, 'utf8')));
  }

  write(source: string, name = 'service.mjs'): string {
    const file = join(this.cluster.directory, name);
    writeFileSync(file, source);
    return file;
  }

  /** Resolves to the output of a command that has to succeed. */
  async run(node: number, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.cluster.command(node, ...args);
    expect(code, `${stdout}${stderr}`).to.equal(0);
    return stdout;
  }

  /** Resolves to the error of a command that has to fail. */
  async refused(node: number, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.cluster.command(node, ...args);
    expect(code, `${stdout}${stderr}`).to.be.oneOf([1, 2]);
    return stderr;
  }

  deploy(node: number, source: string): Promise<string> {
    return this.run(node, 'service', 'deploy', this.write(source));
  }

  async list(node: number): Promise<DeploymentView[]> {
    return JSON.parse(await this.run(node, 'service', 'list', '--json')) as DeploymentView[];
  }

  async connect(node: number): Promise<Cluster> {
    this.clients.push(await connect({ path: socketIn(this.cluster, node), timeoutMs: 60_000 }));
    return this.clients.at(-1)!;
  }

  async add(node: number, service: string): Promise<unknown> {
    await using client = await this.connect(node);
    return await client.call(service, 'add');
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
    await this.cluster.close();
  }
}
