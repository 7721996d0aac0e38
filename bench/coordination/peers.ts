import { createRequire } from 'node:module';
import { join } from 'node:path';
import { NODES, type Servers, type System } from './system.js';

// The clients are loaded only by the run that needs them. These are the parts of their interfaces that it uses.
const load = createRequire(import.meta.url);

interface Etcd {
  readonly maintenance: { status(): Promise<{ leader: string; header: { member_id: string } }> };
  put(key: string): { value(value: string): { exec(): Promise<unknown> } };
  lock(name: string): { do(work: () => void): Promise<unknown> };
}

interface Bucket {
  status(): Promise<{ streamInfo: { cluster: { leader: string } } }>;
  put(key: string, value: string): Promise<unknown>;
}

/** etcd with its defaults, which sync every write. */
export function startEtcd(servers: Servers, directory: string): System {
  const { Etcd3 } = load('etcd3') as { Etcd3: new (options: { hosts: string }) => Etcd };
  const url = (node: number, port: number): string => `http://127.0.0.${node}:${port}`;
  for (const node of NODES) {
    const flags = {
      name: `n${node}`,
      'data-dir': join(directory, `${node}`),
      'listen-client-urls': url(node, 2379),
      'advertise-client-urls': url(node, 2379),
      'listen-peer-urls': url(node, 2380),
      'initial-advertise-peer-urls': url(node, 2380),
      'initial-cluster': NODES.map((other) => `n${other}=${url(other, 2380)}`).join(),
    };
    servers.start(
      node,
      'etcd',
      Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    );
  }
  const open = (node: number): Etcd => new Etcd3({ hosts: url(node, 2379) });
  return {
    leader: async () => {
      const statuses = await Promise.all(NODES.map((node) => open(node).maintenance.status()));
      const leader = NODES[statuses.findIndex(({ leader, header }) => leader === header.member_id)];
      if (leader === undefined) throw new Error('etcd has no leader');
      return leader;
    },
    client: async (node) => {
      const etcd = open(node);
      return {
        put: (key, value) => etcd.put(key).value(value).exec(),
        lockCycle: () => etcd.lock('lock').do(() => undefined),
      };
    },
  };
}

/** A JetStream key-value bucket with three replicas in files. It acknowledges a write without syncing it. */
export function startNats(servers: Servers, directory: string): System {
  const { connect } = load('@nats-io/transport-node') as { connect(options: { servers: string }): Promise<unknown> };
  const { Kvm } = load('@nats-io/kv') as {
    Kvm: new (connection: unknown) => { create(name: string, options: { replicas: number }): Promise<Bucket> };
  };
  const route = (node: number): string => `nats://127.0.0.${node}:6222`;
  for (const node of NODES) {
    servers.start(node, 'nats-server', [
      ...['--jetstream', '--store_dir', join(directory, `${node}`), '--name', `n${node}`, '--addr', `127.0.0.${node}`],
      ...['--cluster_name', 'bench', '--cluster', route(node), '--routes', NODES.map(route).join()],
    ]);
  }
  const open = async (node: number): Promise<Bucket> =>
    new Kvm(await connect({ servers: `127.0.0.${node}:4222` })).create('bench', { replicas: NODES.length });
  return {
    leader: async () => Number((await (await open(1)).status()).streamInfo.cluster.leader.slice(1)),
    client: async (node) => {
      const bucket = await open(node);
      return { put: (key, value) => bucket.put(key, value) };
    },
  };
}
