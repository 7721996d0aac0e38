import {
  connect,
  type Cluster,
  type ClusterError,
  type SessionOptions,
} from '../../../../core/features/coordination/client/index.js';
import type { SessionEngine } from '../../../../core/replication/sessions/session-engine.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';

export interface Scenario {
  readonly cluster: SimulatedCluster;
  /** Clients on nodes 1 and 2. */
  readonly one: Cluster;
  readonly two: Cluster;
  readonly client: (node: number, options?: SessionOptions) => Promise<Cluster>;
  readonly sleep: (ms: number) => Promise<void>;
  /** A part of the engine on node 3. */
  readonly part: SessionEngine['part'];
}

/** A test on three simulated nodes. Virtual time passes whenever `body` waits. */
export function scenario(
  title: string,
  body: (run: Scenario) => Promise<void>,
  parameters = DEFAULT_RING_PARAMETERS,
): void {
  it(title, () => runScenario(body, parameters));
}

export async function runScenario(
  body: (run: Scenario) => Promise<void>,
  parameters = DEFAULT_RING_PARAMETERS,
): Promise<void> {
  const cluster = new SimulatedCluster({ nodes: [1, 2, 3], parameters });
  const run = async (): Promise<void> => {
    const client: Scenario['client'] = (node, options) => connect(cluster.program(node), options);
    const [one, two] = [await client(1), await client(2)];
    const { clock } = cluster.program(3);
    const sleep = (ms: number): Promise<void> => new Promise((resolve) => clock.timer(resolve).start(ms));
    const part: Scenario['part'] = (type) =>
      (cluster.node(3).host.service('coordination')!.engine as SessionEngine).part(type);
    await body({ cluster, one, two, client, sleep, part });
  };
  try {
    cluster.start();
    await cluster.formed(1, 2, 3);
    await cluster.settled(run());
  } finally {
    cluster.close();
  }
}

/** The code and the message with which a call rejects. */
export function failure(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'none',
    ({ code, message }: ClusterError) => `${code}: ${message}`,
  );
}

export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => (signal.aborted ? resolve() : signal.addEventListener('abort', () => resolve())));
}
