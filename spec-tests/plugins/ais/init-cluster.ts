import { ConfigText } from '../../../core/daemon/config/config-text.js';
import { ringParametersOf } from '../../../core/daemon/node-options.js';
import { initialConfig } from '../../../core/features/management/cli/initial-config.js';
import { SimulatedCluster, type SimulatedClusterOptions } from '../../../core/sdk/testing/cluster.js';
import { simulatedAddress } from '../../../core/sdk/testing/core-services.js';
import { FILE, load } from '../../core/daemon/config/host.js';
import { withRequireQuorum } from './quorum-plugins.js';

const NODES = [1, 2, 3];
const WITH_QUORUM = ['ckpt', 'evt', 'lck', 'msg'];

export interface InitSettings {
  readonly parameters: NonNullable<SimulatedClusterOptions['parameters']>;
  readonly requireQuorum?: string;
  /** Default: 3. */
  readonly minNodes?: number;
}

/** Returns the settings that a daemon reads from the file of `chorale init`, after two nodes have joined. */
export async function initSettings(): Promise<InitSettings> {
  const text = new ConfigText(Buffer.from(initialConfig('test', 'n1', [simulatedAddress(1)])), FILE);
  for (const node of NODES.slice(1))
    text.addNode([
      ['name', `n${node}`],
      ['nodeid', node],
      ['ring0_addr', simulatedAddress(node)],
    ]);
  const { config } = await load(text.bytes.toString());
  return { parameters: ringParametersOf(config.totem) };
}

/** At least three nodes with those settings. The nodes that a test does not know of start with it, and stay with its first partition. */
export class InitCluster extends SimulatedCluster {
  private readonly added: readonly number[];
  private firstSide: readonly number[] | undefined;

  constructor(options: SimulatedClusterOptions, { parameters, requireQuorum, minNodes = NODES.length }: InitSettings) {
    const added = Array.from(
      { length: minNodes - options.nodes.length },
      (_, at) => Math.max(...options.nodes) + 1 + at,
    );
    const plugins = (node: number) =>
      options
        .plugins(node)
        .map((one) => (WITH_QUORUM.includes(one.service.name) ? withRequireQuorum(one, () => requireQuorum) : one));
    super({ ...options, nodes: [...options.nodes, ...added], parameters, plugins });
    this.added = added;
  }

  override start(...nodes: number[]): void {
    super.start(...nodes, ...(nodes.length > 0 ? this.added : []));
  }

  override partition(...sides: number[][]): void {
    [this.firstSide] = sides;
    super.partition(...sides.map((side, at) => (at === 0 ? [...side, ...this.added] : side)));
  }

  override formed(...nodes: number[]): Promise<void> {
    return super.formed(...nodes, ...(this.firstSide?.includes(nodes[0]!) === false ? [] : this.added));
  }
}
