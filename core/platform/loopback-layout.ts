import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from './free-port.js';

/** Node i (1, 2, 3) of a cluster on this machine is at 127.0.0.i: on Linux all of 127/8 is local. */
export const NODE_IDS: readonly number[] = [1, 2, 3];

/** The longest temporary directory that leaves room in a socket path for the rest. */
const MAX_BASE_LENGTH = 50;
const KEY_BYTES = 256;
const RING_NAMES = ['red', 'green', 'blue', 'yellow', 'purple', 'orange'];
export const MAX_LOOPBACK_RINGS = RING_NAMES.length;
/** The wide groups of a layout with several rings. */
const WIDE = 'demo wide*';

export function addressOf(node: number): string {
  return `127.0.0.${node}`;
}

/** The nodes of the ring that has this node: three consecutive ids. */
export function ringOf(node: number): number[] {
  return NODE_IDS.map((id) => id + node - 1 - ((node - 1) % NODE_IDS.length));
}

export function ringNameOf(node: number): string {
  return RING_NAMES[Math.floor((node - 1) / NODE_IDS.length)]!;
}

/** The files and ports of one or more rings of three nodes on this machine. */
export interface LoopbackLayout {
  /** All files are below it. */
  readonly directory: string;
  readonly runDirectory: string;
  readonly port: number;
  readonly nodeIds: readonly number[];
  /** With several rings: the UDP port of the announcements, and the TCP port of each node's web page. */
  readonly ringsPort?: number;
}

/** A new directory for temporary files, with a name short enough for sockets in it. */
export function temporaryDirectory(prefix: string): Promise<string> {
  return mkdtemp(join(tmpdir().length > MAX_BASE_LENGTH ? '/tmp' : tmpdir(), prefix));
}

/**
 * Creates directories and a configuration for each node in an empty directory, and finds a free port. `totem` holds extra lines for
 * that section. On failure it removes the directory and rejects with the remedy.
 */
export async function makeLayout(directory: string, totem: readonly string[] = [], rings = 1): Promise<LoopbackLayout> {
  try {
    const nodeIds = Array.from({ length: rings * NODE_IDS.length }, (_, at) => at + 1);
    const port = await freePort(nodeIds.map(addressOf), rings === 1 ? 1 : 3);
    const runDirectory = join(directory, 'run');
    const layout: LoopbackLayout = {
      directory,
      runDirectory,
      port,
      nodeIds,
      ...(rings > 1 && { ringsPort: port + 1 }),
    };
    if (rings > 1) await writeFile(ringsKeyFile(layout), randomBytes(KEY_BYTES), { mode: 0o400 });
    await mkdir(layout.runDirectory, { mode: 0o700 });
    for (const node of nodeIds) {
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

function ringsKeyFile(layout: LoopbackLayout): string {
  return join(layout.directory, 'rings.key');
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
    `  token: ${layout.ringsPort === undefined ? 1000 : 3000}`,
    '  token_coefficient: 0',
    ...totem.map((line) => `  ${line}`),
    '  interface {',
    '    linknumber: 0',
    `    mcastport: ${layout.port}`,
    '  }',
    '}',
    'nodelist {',
    ...ringOf(node).flatMap((id) => [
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
    ...(layout.ringsPort === undefined ? [] : [`  http: ${addressOf(node)}:${layout.ringsPort}`]),
    '}',
    ...(layout.ringsPort === undefined ? [] : ringsSections(layout, node)),
    '',
  ].join('\n');
}

/** The node listens on its loopback address, from which nothing can leave this machine. Seeds help where multicast is not allowed. */
function ringsSections(layout: LoopbackLayout, node: number): string[] {
  const firstNodes = layout.nodeIds.filter((id) => ringOf(id)[0] === id);
  return [
    'quorum {',
    '  provider: corosync_votequorum',
    '}',
    'rings {',
    `  name: ${ringNameOf(node)}`,
    `  keyfile: ${ringsKeyFile(layout)}`,
    `  wide: ${WIDE}`,
    `  listen: ${addressOf(node)}`,
    `  port: ${layout.ringsPort}`,
    `  seed: ${firstNodes.map(addressOf).join(' ')}`,
    ...firstNodes.flatMap((id) => ['  ring {', `    name: ${ringNameOf(id)}`, '  }']),
    '}',
  ];
}
