/**
 * Measures satellites of real daemons, all in one process group: time to connect, cost to the parents, throughput, latency, and
 * failover when a parent is killed. Run `npm run build:ts`, then `npx tsx bench/satellites.ts 1000`.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { silentLogger } from '../core/base/logger.js';
import { satelliteKey, masterKey } from '../core/base/satellite-keys.js';
import { openCpg, type CpgClient } from '../core/services/cpg/client/index.js';
import { freePort } from '../core/platform/free-port.js';
import { NodeEntropy } from '../core/platform/node-entropy.js';
import { nodeClock } from '../core/platform/node-clock.js';
import { NodeStreams } from '../core/platform/node-streams.js';
import { sodiumCipher } from '../core/platform/sodium-cipher.js';
import { Reason, RingFn, processBody } from '../core/services/cpg/protocol.js';
import { Satellite } from '../core/features/satellites/satellite/satellite.js';
import { GROUP, Receiver } from './satellites/receiver.js';

const CHORALED = fileURLToPath(new URL('../dist/core/cli/choraled.js', import.meta.url));
const NODES = [1, 2, 3];
const FIRST_ID = 1001;
const QUIET_MS = 10_000;
const TICK_MS = 10;
/** Maximum messages per second to all satellites together, which share one process. */
const MAX_TOTAL_RATE = 100_000;
/** The rates and durations at which a client on a ring node sends, by message size. */
const LOADS = [
  { bytes: 64, most: 5000 },
  { bytes: 1000, most: 1000 },
];
const LOAD_MS = 5000;
/** How far a flood may be ahead of the slowest satellite. */
const AHEAD_SECONDS = 0.1;
const PINGS = 2000;
const TIMEOUT_MS = 120_000;

const count = Number(process.argv[2] ?? 1000);
const directory = mkdtempSync(join(tmpdir(), 'chorale-satellites-'));
const hosts = NODES.map((nodeId) => `127.0.0.${nodeId}`);
const [ringPort, port] = [await freePort(hosts), await freePort(hosts)];
const secret = randomBytes(256);
writeFileSync(join(directory, 'key'), secret);
const daemons = NODES.map(startNode);
const satellites: Receiver[] = [];
try {
  await measure();
} finally {
  for (const { satellite } of satellites) satellite.stop();
  for (const daemon of daemons) daemon.kill('SIGKILL');
  rmSync(directory, { recursive: true, force: true });
}

async function measure(): Promise<void> {
  const quorate = (): boolean => satellites.every(({ satellite }) => satellite.quorate);
  const probe = begin(FIRST_ID + count);
  await until(() => probe.satellite.quorate);
  const alone = await ping();
  const memoryBefore = daemons.map(memoryOf);
  print('satellites', `${count}, from one process`);
  print(
    'all at a parent and quorate',
    await taking(() => {
      for (let i = 0; i < count; i++) begin(FIRST_ID + i);
      return until(quorate);
    }),
  );
  const processorBefore = daemons.map(cpuTimeOf);
  await sleep(QUIET_MS);
  const shares = daemons.map((daemon, i) => (100 * (cpuTimeOf(daemon) - processorBefore[i]!)) / QUIET_MS);
  print('CPU of each idle ring node', shares.map((share) => `${share.toFixed(1)} %`).join(', '));
  const grown = daemons.reduce((sum, daemon, i) => sum + memoryOf(daemon) - memoryBefore[i]!, 0);
  print('ring node memory per satellite', `${Math.round(grown / count)} kB`);
  print('all in one group', await taking(joinAll));
  for (const load of LOADS) await measureLoad(load);
  for (const load of LOADS) await measureFlood(load);
  const nextAttempt = await ping();
  print('ping between ring nodes', `${alone.toFixed(0)} us without satellites, ${nextAttempt.toFixed(0)} us with them`);
  await measureDeath();
}

/** Each satellite has a process in the group. */
async function joinAll(): Promise<void> {
  for (const { outgoing } of satellites) outgoing.send(RingFn.PROCJOIN, [processBody(GROUP, 1, Reason.JOIN)], false);
  await until(() => satellites.every(({ isMember }) => isMember));
}

/** A client on a ring node sends at a steady rate, and another records when the ring delivers each message. */
async function measureLoad({ bytes, most }: (typeof LOADS)[number]): Promise<void> {
  const rate = Math.min(most, MAX_TOTAL_RATE / count);
  const [sender, witness] = await Promise.all([programOn(1), programOn(2)]);
  const total = (rate * LOAD_MS) / 1000;
  const delivered = new Float64Array(total);
  let ordered = 0;
  const events = witness.events();
  const watching = (async () => {
    for await (const event of events) if (event.kind === 'message') delivered[ordered++] = performance.now();
  })();
  for (const receiver of satellites) receiver.expect(delivered);
  const began = performance.now();
  const data = new Uint8Array(bytes);
  for (let sent = 0; sent < total; await sleep(1)) {
    const due = Math.min(total, ((performance.now() - began) * rate) / 1000);
    for (; sent < due; sent++) void sender.multicast(data);
  }
  await until(() => satellites.every(({ received }) => received >= total));
  const took = performance.now() - began;
  const late = satellites.flatMap(({ lateness }) => lateness).sort((a, b) => a - b);
  const [p50, p99] = [0.5, 0.99].map((part) => late[Math.floor(part * late.length)]!.toFixed(0));
  print(
    `${bytes} B, ${rate}/s to all`,
    `${((1000 * total) / took).toFixed(0)}/s arrive, ${p50} ms behind the ring, p99 ${p99} ms`,
  );
  for (const client of [sender, witness]) client.close();
  await watching;
}

/** The same as fast as the slowest satellite reads, up to the load's rate. */
async function measureFlood({ bytes, most }: (typeof LOADS)[number]): Promise<void> {
  const sender = await programOn(1);
  sender.listen(() => undefined);
  for (const receiver of satellites) receiver.expect(new Float64Array(0));
  const slowest = (): number => Math.min(...satellites.map(({ received }) => received));
  const used = (): number => daemons.reduce((sum, daemon) => sum + cpuTimeOf(daemon), 0);
  const [began, usedBefore] = [performance.now(), used()];
  const data = new Uint8Array(bytes);
  let sent = 0;
  for (let passed = 0; passed < LOAD_MS; passed = performance.now() - began) {
    const due = Math.min((passed * most) / 1000, slowest() + AHEAD_SECONDS * most);
    for (; sent < due; sent++) void sender.multicast(data);
    await sleep(1);
  }
  await until(() => slowest() >= sent);
  const took = performance.now() - began;
  const share = ((100 * (used() - usedBefore)) / took).toFixed(0);
  print(
    `${bytes} B, up to ${most}/s to all`,
    `${((1000 * sent) / took).toFixed(0)}/s arrive, ring nodes together ${share} % of a CPU`,
  );
  sender.close();
}

/** The self-delivery latency of a client on a ring node, in microseconds. */
async function ping(): Promise<number> {
  const program = await programOn(3, 'ping');
  const events = program.events();
  const times: number[] = [];
  for (let i = 0; i < PINGS; i++) {
    const began = performance.now();
    await program.multicast(new Uint8Array(64));
    while ((await events.next()).value?.kind !== 'message');
    times.push(1000 * (performance.now() - began));
  }
  program.close();
  return times.sort((a, b) => a - b)[PINGS / 2]!;
}

async function programOn(nodeId: number, group = 'bench'): Promise<CpgClient> {
  const client = await openCpg({ path: join(directory, 'run', `choraled-n${nodeId}.sock`) });
  await client.join(group);
  return client;
}

/** All satellites send just before a parent is killed, and again after failover. Throws if their histories differ. */
async function measureDeath(): Promise<void> {
  const victim = satellites[0]!.satellite.linkStatus.parent;
  const orphans = satellites.filter(({ satellite }) => satellite.linkStatus.parent === victim);
  const elsewhere = (): boolean =>
    orphans.every(({ satellite: { linkStatus } }) => linkStatus.state === 'live' && linkStatus.parent !== victim);
  let lost = 0;
  const watch = setInterval(
    () => (lost += orphans.filter(({ satellite }) => !satellite.quorate).length),
    TICK_MS,
  ).unref();
  for (const receiver of satellites) {
    receiver.expect(new Float64Array(0));
    receiver.say();
  }
  await sleep(0);
  daemons[victim - 1]!.kill('SIGKILL');
  print(`${orphans.length} of a killed parent elsewhere`, await taking(() => until(elsewhere)));
  for (const receiver of satellites) receiver.say();
  print('until all of them have sent again', await taking(() => until(() => orphans.every(({ own }) => own >= 2))));
  await sleep(QUIET_MS);
  clearInterval(watch);
  const restarts = satellites.reduce((sum, { restarts: some }) => sum + some, 0);
  print('programs that had to restart', `${restarts}`);
  print('of them, quorum lost meanwhile', lost === 0 ? 'none' : `some (${lost} polls)`);
  const total = 2 * satellites.length;
  await until(() => satellites.every(({ received }) => received >= total));
  const others = satellites.filter(({ received, digest }) => received !== total || digest !== satellites[0]!.digest);
  if (others.length > 0) throw new Error(`${others.length} satellites did not get the ${total} messages in one order`);
  print('histories of all satellites', `equal, ${total} messages`);
}

function begin(nodeId: number): Receiver {
  const place = nodeId - FIRST_ID;
  const receiver = new Receiver(nodeId);
  const { outgoing } = receiver;
  receiver.satellite = new Satellite({
    clock: nodeClock,
    cipher: sodiumCipher,
    // A parent accepts ten handshakes per second from one address.
    streams: new NodeStreams(`127.1.${place >> 8}.${place & 255}`),
    entropy: new NodeEntropy(),
    log: silentLogger,
    nodeId,
    name: `satellite-${nodeId}`,
    key: satelliteKey(sodiumCipher, masterKey(sodiumCipher, secret), nodeId),
    run: () => Math.floor(Date.now() / 1000),
    parents: () => hosts.map((host) => ({ host, port })),
    listener: {
      cluster: () => undefined,
      keys: () => undefined,
      moved: () => undefined,
    },
    cpg: {
      outgoing,
      get groups() {
        return receiver.isMember ? [GROUP.subarray(8, 8 + GROUP[0]!)] : [];
      },
      apply: (entry) => receiver.apply(entry),
      mayResumeAt: () => true,
      messageRefused: () => undefined,
      restart: () => receiver.restarts++,
    },
  });
  satellites.push(receiver);
  receiver.satellite.start();
  return receiver;
}

function startNode(nodeId: number): ChildProcess {
  const file = join(directory, `${nodeId}.conf`);
  const state = join(directory, `state-${nodeId}`);
  mkdirSync(state);
  const nodes = NODES.map((id) => `node {\nring0_addr: 127.0.0.${id}\nnodeid: ${id}\nname: n${id}\n}`).join('\n');
  const text = `totem {\nversion: 2\ncluster_name: bench\ntransport: udpu\ninterface {\nmcastport: ${ringPort}\n}\n}\nnodelist {\n${nodes}\n}
quorum {\nprovider: corosync_votequorum\n}\nsatellites {\nkeyfile: ${join(directory, 'key')}\nnodeids: ${FIRST_ID}-99999\nport: ${port}\n}
system {\nstate_dir: ${state}\nsched_rr: no\n}\nlogging {\nto_syslog: no\nto_stderr: no\n}\n`;
  writeFileSync(file, text);
  const env = { ...process.env, CHORALE_RUN_DIR: join(directory, 'run') };
  return spawn(process.execPath, [CHORALED, '-f', '-c', file, '-i', `n${nodeId}`], { env, stdio: 'inherit' });
}

async function taking(work: () => Promise<void>): Promise<string> {
  const began = performance.now();
  await work();
  return `${((performance.now() - began) / 1000).toFixed(2)} s`;
}

async function until(holds: () => boolean): Promise<void> {
  for (const deadline = performance.now() + TIMEOUT_MS; !holds(); await sleep(TICK_MS)) {
    if (performance.now() > deadline)
      throw new Error('this step timed out: try fewer satellites, or a quieter machine');
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** RSS in kB. */
function memoryOf({ pid }: ChildProcess): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
}

/** CPU time in milliseconds, with a resolution of 10. */
function cpuTimeOf({ pid }: ChildProcess): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

function print(what: string, value: string): void {
  console.log(`${what.padEnd(40)}${value}`);
}
