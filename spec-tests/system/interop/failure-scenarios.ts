import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { namespaceOf } from './lab.js';
import { addressOf, type ClusterSettings } from './lab-configuration.js';
import { WatchedCluster, type Engine } from './watched-cluster.js';

/** The faults that failover.lab.ts and failure-detection.long.ts share, and what clients may see of them. */

export type Settings = Partial<ClusterSettings>;

/** What pcs writes: knet, encrypted, no timeouts. */
export const PCS = { transport: 'knet', encryption: ['aes256', 'sha256'] } as const;
export const TWO_LINKS = { ...PCS, networks: 2 } as const;
export const LEASES = { totem: ['host_timeout: 400'] } as const;

/** What the manual promises: for a killed daemon by default, and for a vanished host with `LEASES`. */
export const KILL_DETECTED_MS = 150;
export const HOST_REPLACED_MS = 600;

/** Corosync's defaults on three nodes. */
export const TOKEN_MS = 3650;
export const CONSENSUS_MS = 4380;
/** An idle ring holds its token for up to 0.7 s, so the nodes' token timeouts start that far apart, in Corosync too. */
export const TOKEN_HOLD_MS = 1000;

/** After a fault has ended, until a false alarm would have reached the clients. */
const AFTERMATH_MS = 1000;

export const PING_LIMIT = 'icmp type echo-request limit rate over 5/second drop';
export const STATEFUL = ['ct state established,related accept', 'iifname "eth*" drop'];
/** A node's own packets on the ring's port can open `STATEFUL` for the ring. Here they open it for all but UDP. */
export const STATEFUL_WITHOUT_UDP = ['iifname "eth*" meta l4proto udp drop', ...STATEFUL];
export const REJECT_TCP = 'iifname "eth*" meta l4proto tcp reject with tcp reset';
export const REJECT_ALL = [REJECT_TCP, 'iifname "eth*" meta l4proto udp reject'];

export function report(text: string): void {
  console.log(`        ${text}`);
}

export type StartCluster = (
  engines: readonly Engine[],
  settings?: Settings,
  prepare?: (cluster: WatchedCluster) => void,
) => Promise<WatchedCluster>;

/** Gives the tests of a suite a cluster each, and checks after each that this checkout's daemons sent no ping. */
export function useClusters(): StartCluster {
  let current: { cluster: WatchedCluster; engines: readonly Engine[] } | undefined;
  afterEach(async function () {
    if (current === undefined) return;
    const { cluster, engines } = current;
    current = undefined;
    if (this.currentTest!.state === 'failed') console.log(cluster.history());
    const pinging = cluster.hosts.filter((host) => engines[host - 1] === 'chorale' && cluster.echoRequests(host) !== 0);
    await cluster.lab.close();
    expect(pinging, 'hosts that sent ICMP echo requests').to.deep.equal([]);
  });
  return async (engines, settings = {}, prepare) => {
    const defaults = { transport: 'udpu', token: 'default', system: ['rehearsal: no'] } as const;
    const cluster = new WatchedCluster(engines, { ...defaults, nodes: engines.length, ...settings });
    current = { cluster, engines };
    prepare?.(cluster);
    await cluster.start();
    return cluster;
  };
}

export function all(engine: Engine, nodes = 3): Engine[] {
  return Array.from({ length: nodes }, () => engine);
}

/** No client gets any notification because of `fault`. */
export async function unnoticed(cluster: WatchedCluster, what: string, fault: () => unknown): Promise<void> {
  const from = Date.now();
  await fault();
  await sleep(AFTERMATH_MS);
  report(`${what}: ${cluster.since(from).length} notifications in ${Date.now() - from} ms`);
  expect(cluster.since(from), `notifications after ${what}`).to.deep.equal([]);
}

/** The ring may form again because of `fault`, but no client sees a member or quorum go. */
export async function survived(cluster: WatchedCluster, what: string, fault: () => unknown): Promise<void> {
  const from = Date.now();
  await fault();
  await sleep(AFTERMATH_MS);
  await cluster.settled();
  const rings = cluster.since(from).filter(({ host, kind }) => host === 1 && kind === 'ring');
  report(`${what}: ${cluster.losses(from).length} losses, ${rings.length} new rings`);
  expect(cluster.losses(from), `losses after ${what}`).to.deep.equal([]);
}

/** Resets a host's TCP connections, as a firewall does that has lost its state. Both ends live on. */
export function resetConnections(host: number): void {
  execFileSync('ip', ['netns', 'exec', namespaceOf(host), 'ss', '--kill', '--tcp', 'state', 'established'], {
    stdio: 'ignore',
  });
}

/** The host stops as a virtual machine does: its kernel answers nothing either. */
export async function pause(cluster: WatchedCluster, host: number, ms: number): Promise<void> {
  cluster.daemon(host).signal('SIGSTOP');
  await cluster.lab.block([host], ms);
  cluster.daemon(host).signal('SIGCONT');
}

/** Slows a host's line, and checks by a refused connection from host 1 that the round trip takes that long. */
export function moveAway(cluster: WatchedCluster, host: number, roundTripMs: number): void {
  cluster.lab.delay(host, roundTripMs);
  const connect = `{ : < /dev/tcp/${addressOf(host)}/9; } 2> /dev/null`;
  // The first attempt may wait for ARP.
  const script = `${connect}; from=$(date +%s%3N); ${connect}; echo $(($(date +%s%3N) - from))`;
  const ms = Number(
    execFileSync('ip', ['netns', 'exec', namespaceOf(1), 'bash', '--norc', '-c', script], { encoding: 'utf8' }),
  );
  report(`round trip to host ${host}: ${ms} ms`);
  expect(ms, 'the round trip').to.be.at.least(roundTripMs - 5);
}

/** Has all nodes load the configuration file again, and waits until each has. */
export async function reload(
  cluster: WatchedCluster,
  settings: Settings,
  edit = (text: string) => text,
): Promise<void> {
  const { lab } = cluster;
  const mark = `reload-${Date.now()}`;
  lab.configure({ ...cluster.settings, ...settings, sections: [`test {\n  mark: ${mark}\n}`] });
  writeFileSync(lab.configuration, edit(readFileSync(lab.configuration, 'utf8')));
  expect(cluster.daemon(1).exec('corosync-cfgtool', '-R')).to.include('Done');
  for (const daemon of lab.daemons)
    await eventually(`the reload at ${daemon.name}`, () => daemon.exec('corosync-cmapctl', 'test.').includes(mark));
}

/** Removes the second link and adds it again, then changes the key. */
export async function reconfigure(cluster: WatchedCluster, rounds: number): Promise<void> {
  await unnoticed(cluster, `${rounds} times a link removed and added`, async () => {
    for (let round = 0; round < 2 * rounds; round++) {
      await reload(cluster, { networks: 1 + (round % 2) });
      // Time for the daemons to use the new link, or to miss the old one.
      await sleep(500);
    }
  });
  await unnoticed(cluster, 'a key change', () => {
    cluster.lab.makeKey();
    return reload(cluster, { encryption: ['aes128', 'sha512'] });
  });
}

/** Kills a daemon and starts it again. Returns the ms until all other nodes' clients had the membership without it. */
export async function killDaemon(cluster: WatchedCluster, host: number): Promise<number> {
  const from = Date.now();
  await cluster.daemon(host).kill();
  const { last } = await cluster.formed(cluster.except(host), from);
  cluster.daemon(host).start();
  await cluster.settled();
  return last;
}

export interface Partition {
  /** When the cut-off side's clients all had its own membership, in ms after the cut. */
  readonly gaveUp: number;
  /** When the first client on the other side heard of it. */
  readonly wentOn: number;
  /** When all clients on the other side had their membership. */
  readonly replaced: number;
  /** How long both sides were quorate, the merge included. */
  readonly overlap: number;
}

/** Cuts a host off until both sides have their ring, then lets it back. `busy` programs run during the cut. */
export async function cutOff(cluster: WatchedCluster, host: number, busy = 0): Promise<Partition> {
  const programs = Array.from({ length: busy }, () =>
    spawn('timeout', ['10', 'sh', '-c', 'while :; do :; done'], { stdio: 'ignore' }),
  );
  const start = Date.now();
  const measure = async (): Promise<Omit<Partition, 'overlap'>> => {
    if (busy > 0) await sleep(500);
    expect(cluster.since(start), 'notifications before the cut').to.deep.equal([]);
    const from = await cluster.lab.block([host]);
    const [own, others] = await Promise.all([cluster.formed([host], from), cluster.formed(cluster.except(host), from)]);
    return { gaveUp: own.last, wentOn: others.first, replaced: others.last };
  };
  const times = await measure().finally(() => programs.forEach((program) => program.kill()));
  cluster.lab.unblock([host]);
  await cluster.settled();
  const overlap = cluster.overlapMs(start);
  report(
    `host ${host} cut off: its own ring after ${times.gaveUp} ms, the others' after ${times.wentOn} to ` +
      `${times.replaced} ms; both quorate for ${overlap} ms`,
  );
  return { ...times, overlap };
}

/** As `cutOff`, with twice as many busy programs as CPUs; checks the order that leases promise. */
export async function cutOffWithLeases(cluster: WatchedCluster, host: number): Promise<number> {
  const { gaveUp, wentOn, replaced, overlap } = await cutOff(cluster, host, 2 * availableParallelism());
  expect(gaveUp, "the cut-off node's ring comes before the others'").to.be.below(wentOn);
  expect(overlap, 'ms with two quorate sides').to.equal(0);
  return replaced;
}

/** As `cutOff`, on three nodes; checks that both sides wait for `token` and `consensus`, and no longer. */
export async function cutOffWithTimeouts(cluster: WatchedCluster, host: number): Promise<void> {
  const { gaveUp, wentOn, replaced, overlap } = await cutOff(cluster, host);
  const timeouts = TOKEN_MS + CONSENSUS_MS;
  for (const ms of [gaveUp, wentOn, replaced]) expect(ms).to.be.within(timeouts - TOKEN_HOLD_MS, timeouts + 2000);
  expect(overlap, 'ms with two quorate sides').to.be.below(TOKEN_HOLD_MS);
}

/** Switches a firewall on at one host until the others have gone on without it. Returns the ms with two quorate sides. */
export async function firewallOff(cluster: WatchedCluster, host: number, rules: readonly string[]): Promise<number> {
  const from = Date.now();
  cluster.lab.firewall(host, ...rules);
  const [own, others] = await Promise.all([cluster.formed([host], from), cluster.formed(cluster.except(host), from)]);
  cluster.lab.heal();
  await cluster.settled();
  const overlap = cluster.overlapMs(from);
  report(`its own ring after ${own.last} ms, the others' after ${others.last} ms; both quorate for ${overlap} ms`);
  return overlap;
}
