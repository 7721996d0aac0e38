import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster, EmbeddedCluster, StartNodeOptions } from 'chorale';
import { reservePort } from '../../../../core/platform/free-port.js';
import { TestCluster } from '../../cli/processes.js';
import { connect, startNode } from '../../daemon/embedded/built-client.js';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from './satellite-daemon.js';

/** These hold on a busy machine. */
const PATIENT = { timeoutMs: 120_000, sessionTimeoutMs: 120_000 };
const TOKEN_MS = 10_000;

const COUNTER = new URL('../../../../dist/spec-tests/core/features/coordination/defined/counter.js', import.meta.url);

/** Real nodes on this host. */
export interface Deployment {
  /** Starts all nodes, with what they have stored. */
  start(): Promise<void>;
  /** A client of the node under test, or of another node if there is one. */
  connect(where: 'here' | 'elsewhere'): Promise<Cluster>;
  /** Stops all nodes. Daemons are killed. */
  stop(): Promise<unknown>;
  log(): string[];
  remove(): Promise<void>;
}

export interface Daemons extends Deployment {
  /** The control sockets. */
  readonly paths: Record<'here' | 'elsewhere', string>;
}

export async function daemons(ring: readonly number[], here: number): Promise<Daemons> {
  const cluster = await TestCluster.make({
    nodes: ring.length,
    quorum: ['provider: corosync_votequorum'],
    services: [COUNTER.href],
  });
  for (const node of ring) cluster.configure(node, [`token: ${TOKEN_MS}`]);
  if (here === SATELLITE) await configureSatellite(cluster, ring);
  const paths = { here: socketIn(cluster, here), elsewhere: socketIn(cluster, ring.at(-1)!) };
  return {
    paths,
    async start() {
      await cluster.formed();
      if (here === SATELLITE) await startSatellite(cluster);
    },
    connect: (where) => connect({ path: paths[where], ...PATIENT }),
    stop: () => Promise.all(cluster.daemons.map((daemon) => daemon.kill())),
    log: () => cluster.daemons.flatMap(({ log }) => log.all),
    remove: () => cluster.close(),
  };
}

function embedded(members: readonly StartNodeOptions[]): Deployment {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-node-kinds-'));
  const lines: string[] = [];
  const running: EmbeddedCluster[] = [];
  const stop = (): Promise<unknown> => Promise.all(running.splice(0).map((cluster) => cluster.close()));
  return {
    async start() {
      for (const [i, options] of members.entries()) {
        running.push(
          await startNode({
            ...options,
            services: [COUNTER],
            stateDir: join(directory, `${i}`),
            log: (line) => lines.push(line),
          }),
        );
      }
      for await (const { length } of running[0]!.members.watch()) if (length === members.length) break;
    },
    connect: (where) => connect(running.at(where === 'here' ? 0 : -1)!.node, PATIENT),
    stop,
    log: () => lines,
    remove: () => stop().then(() => rmSync(directory, { recursive: true })),
  };
}

function embeddedCluster(): Deployment {
  const nodes = { a: '127.0.0.1', b: '127.0.0.2', c: '127.0.0.3' };
  const shared = {
    nodes,
    port: reservePort(),
    key: 'sixteen or more characters',
    totem: { host_timeout: 5000, token: TOKEN_MS },
  };
  return embedded(Object.keys(nodes).map((name) => ({ name, ...shared })));
}

/** The daemons outside of this container. spec-tests/core/daemon/ipc/stream/guarantees.lab.ts starts and stops them on request, and checks their logs. */
function outside(streams: Record<'here' | 'elsewhere', string>): Deployment {
  const ask = async (action: string): Promise<void> => {
    process.stderr.write(`please ${action}\n`);
    await once(process.stdin.resume(), 'data');
    process.stdin.pause();
  };
  return {
    start: () => ask('start'),
    connect: (where) => connect({ stream: streams[where], ...PATIENT }),
    stop: () => ask('stop'),
    log: () => [],
    remove: async () => void process.stdin.destroy(),
  };
}

const STREAMS = process.env['CHORALE_TEST_STREAMS'];

/** Every kind of node that a program can use. */
export const NODE_KINDS: Readonly<Record<string, () => Deployment | Promise<Deployment>>> = STREAMS
  ? { 'a stream socket': () => outside(JSON.parse(STREAMS)) }
  : {
      'a daemon': () => daemons([1, 2, 3], 1),
      'a lone embedded node': () => embedded([{ totem: { token: TOKEN_MS } }]),
      'an embedded cluster': embeddedCluster,
      'a satellite': () => daemons([1, 2], SATELLITE),
    };
