import { createSocket } from 'node:dgram';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Node i (1, 2, 3) of a cluster on this machine is at 127.0.0.i: on Linux all of 127/8 is local. */
export const NODE_IDS: readonly number[] = [1, 2, 3];

/** The longest temporary directory that leaves room in a socket path for the rest. */
const MAX_BASE_LENGTH = 50;
const PORT_TRIES = 20;

export function addressOf(node: number): string {
  return `127.0.0.${node}`;
}

/** The files and ports of three nodes on this machine. */
export interface LoopbackLayout {
  /** All files are below it. */
  readonly directory: string;
  readonly runDirectory: string;
  readonly port: number;
}

/** A new directory for temporary files, with a name short enough for sockets in it. */
export function temporaryDirectory(prefix: string): Promise<string> {
  return mkdtemp(join(tmpdir().length > MAX_BASE_LENGTH ? '/tmp' : tmpdir(), prefix));
}

/**
 * Creates directories and a configuration for each node in an empty directory, and finds a free port. `totem` holds extra lines for
 * that section. On failure it removes the directory and rejects with the remedy.
 */
export async function makeLayout(directory: string, totem: readonly string[] = []): Promise<LoopbackLayout> {
  try {
    const port = await freePort(NODE_IDS.map(addressOf));
    const layout: LoopbackLayout = { directory, runDirectory: join(directory, 'run'), port };
    await mkdir(layout.runDirectory, { mode: 0o700 });
    for (const node of NODE_IDS) {
      await mkdir(stateDirectory(layout, node));
      await writeFile(configFile(layout, node), configText(layout, node, totem));
    }
    return layout;
  } catch (error) {
    await rm(directory, { recursive: true, force: true });
    throw error;
  }
}

export function configFile(layout: LoopbackLayout, node: number): string {
  return join(layout.directory, `node-${node}.conf`);
}

/** The name by which a daemon finds itself in the nodelist, and after which its socket is named. */
export function instanceOf(node: number): string {
  return `node-${node}`;
}

function stateDirectory(layout: LoopbackLayout, node: number): string {
  return join(layout.directory, `state-${node}`);
}

/**
 * A stock corosync.conf, adapted to a cluster on one machine: it starts at once, detects a failure within seconds, requests no
 * real-time priority, and logs only to standard error.
 */
function configText(layout: LoopbackLayout, node: number, totem: readonly string[]): string {
  return [
    'totem {',
    '  version: 2',
    '  cluster_name: demo',
    '  transport: udpu',
    '  ip_version: ipv4',
    '  token: 1000',
    '  token_coefficient: 0',
    ...totem.map((line) => `  ${line}`),
    '  interface {',
    '    linknumber: 0',
    `    mcastport: ${layout.port}`,
    '  }',
    '}',
    'nodelist {',
    ...NODE_IDS.flatMap((id) => [
      '  node {',
      `    name: ${instanceOf(id)}`,
      `    nodeid: ${id}`,
      `    ring0_addr: ${addressOf(id)}`,
      '  }',
    ]),
    '}',
    'logging {',
    '  to_stderr: yes',
    '  to_syslog: no',
    '  timestamp: off',
    '}',
    'system {',
    `  state_dir: ${stateDirectory(layout, node)}`,
    '  sched_rr: no',
    '}',
    '',
  ].join('\n');
}

/** A UDP port that is free at all these addresses of this machine. */
export async function freePort(addresses: readonly string[]): Promise<number> {
  for (let i = 0; i < PORT_TRIES; i++) {
    const port = await freeAt(addresses[0]!, 0);
    const others = await Promise.all(addresses.slice(1).map((address) => freeAt(address, port!)));
    if (others.every((free) => free !== undefined)) return port!;
  }
  throw new Error(`no UDP port is free at ${addresses.join(', ')}: try again when fewer programs use UDP ports.`);
}

/** The port if it is free; any free one for 0. Rejects if the address is not this machine's. */
function freeAt(address: string, port: number): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const socket = createSocket('udp4');
    socket.on('error', (error: NodeJS.ErrnoException) => {
      socket.close();
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else
        reject(
          new Error(
            `the loopback address ${address} cannot be used: ${error.message}. 127.0.0.1 to 127.0.0.3 are needed.`,
          ),
        );
    });
    socket.bind(port, address, () => {
      const bound = socket.address().port;
      socket.close(() => resolve(bound));
    });
  });
}
