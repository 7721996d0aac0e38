import { isOnQuorateRing, type Checker } from './checker.js';
import { detectionMsOf, votesOf } from './configuration.js';
import type { Setting } from './history.js';
import type { Host } from './host.js';
import { Property } from './properties.js';
import { fenceAwaitedPeers, perform, repairOf } from './steps.js';
import type { World } from './world.js';

const POLL_MS = 500;
/** The time in which the work must return. It covers `startup_wait`, the wait for a watchdog, and a manager's longest pause. */
const RETURN_MS = 180_000;
/** A cluster that does not change for this time is at rest: the first if nothing is left to do, and otherwise the second. */
const IDLE_MS = 3000;
const BLOCKED_MS = 10_000;
/** When the work has been missing for this time, the operator does what the status says. */
const OPERATOR_MS = 30_000;
/** Nodes that reboot each other never come to rest. */
const LIMIT_MS = 2 * RETURN_MS;

/** Lets the cluster come to rest with its present faults. The work must return if any ring is able to take it. */
export async function settle(world: World, checker: Checker): Promise<void> {
  const end = world.now + LIMIT_MS;
  let state = '';
  let changedAt = world.now;
  let [owedMs, unservedMs] = [0, 0];
  while (checker.violation === undefined && world.now < end) {
    await world.cluster.run(POLL_MS);
    const server = serverOf(world);
    const isOwed = server === undefined && world.hosts.some((host) => canTakeWork(world, checker, host));
    if (isOwed) owedMs += POLL_MS;
    for (const host of world.hosts) if (isOwed && host.isQuorate) acceptLosses(world, host);
    if (owedMs >= RETURN_MS) return checker.violate(Property.WORK_RETURNS, world.describe());
    const unserved = world.unservedClients?.() ?? [];
    if (unserved.length > 0) unservedMs += POLL_MS;
    if (unservedMs >= RETURN_MS - OPERATOR_MS)
      return checker.violate(Property.WORK_RETURNS, `${unserved.join(', ')}; ${world.describe()}`);
    if (unserved.length > 0 && unservedMs >= OPERATOR_MS) world.repeatFailedReload?.();
    if (isOwed && owedMs >= OPERATOR_MS && unserved.length === 0) followStatus(world);
    const before = state;
    state = world.describe();
    if (
      isOwed ||
      unserved.length > 0 ||
      state !== before ||
      world.hosts.some(({ daemon, isHung }) => daemon?.isStopping && !isHung)
    )
      changedAt = world.now;
    // Only in such a pair does a node that boots alone have quorum.
    const mayFenceBack = world.setting.rule === 'cman_pair' && world.hosts.some((host) => host.isBooting);
    if (checker.power.isPowerOwed || mayFenceBack) changedAt = world.now;
    const isIdle = server !== undefined && !world.hosts.some((host) => host.isQuorate && hasVictim(host, world));
    if (world.now - changedAt >= (isIdle ? IDLE_MS : BLOCKED_MS + detectionMsOf(world.setting))) return;
  }
}

/** Repairs and starts every host. Then the work must run, and every node must be able to take it. */
export async function recover(world: World, checker: Checker): Promise<void> {
  const end = world.now + RETURN_MS;
  for (let wholeMs = 0; wholeMs < IDLE_MS && checker.violation === undefined;) {
    if (world.now >= end) return checker.violate(Property.RECOVERS, world.describe());
    repairAll(world);
    await world.cluster.run(POLL_MS);
    const isReady = (host: Host): boolean =>
      host.takesCommands && host.isQuorate && host.isPortOpen && host.daemon!.mayStartWork;
    wholeMs = serverOf(world) !== undefined && world.hosts.every(isReady) ? wholeMs + POLL_MS : 0;
  }
}

function repairAll(world: World): void {
  for (const host of world.hosts) {
    const action = repairOf(host);
    if (action !== undefined) perform(world, action, host);
  }
}

function followStatus(world: World): void {
  const { hosts, setting } = world;
  if (hosts.some((host) => host.isQuorate && world.hasOnlyNewDisks?.(host.ring))) return repairAll(world);
  if (setting.method === 'none') for (const host of hosts) perform(world, 'ack', host);
  for (const host of hosts.filter((one) => one.takesCommands && one.isQuorate)) {
    fenceAwaitedPeers(world, host);
    world.acceptLosses?.(host);
  }
}

function acceptLosses(world: World, { daemon, ring }: Host): void {
  const { setting, hosts } = world;
  if (world.hasOnlyNewDisks?.(ring)) return;
  daemon!.acceptLoss();
  // With a quorum device, the absent node may have changed the stored applications alone. A majority has the latest ones, unless one
  // of its disks is new.
  const mayLackThem = setting.rule === 'ffsplit' || ring.some(({ hasNewDisk }) => hasNewDisk);
  if (mayLackThem && ring.length < hosts.length && daemon!.mayStartWork) daemon!.acceptLossOfApplications();
}

function hasVictim({ daemon }: Host, { hosts }: World): boolean {
  return hosts.some(({ id }) => daemon!.stateOf(id) === 'victim');
}

function serverOf(world: World): Host | undefined {
  return world.copies.find((host) => isOnQuorateRing(host) && !host.resource.isStopping);
}

/** A member is fenced for a failed stop only if the others keep quorum. */
function wouldBeQuorate(rest: readonly Host[], setting: Setting): boolean {
  const { rule } = setting;
  let surplus = 0;
  for (const [node, votes] of votesOf(setting)) surplus += rest.some(({ id }) => id === node) ? votes : -votes;
  const hasDevice = rest.every(({ isBlind, isCut }) => !isBlind && !isCut);
  if (rule === 'two_node' || rule === 'cman_pair' || rule === 'disk') return true;
  if (rule === 'lms') return hasDevice;
  const winsTie = rule === 'ffsplit' ? hasDevice : rule === 'tie' && rest.some(({ id }) => id === 1);
  return surplus > 0 || (surplus === 0 && winsTie);
}

function canTakeWork({ hosts, setting, fenceDevice }: World, checker: Checker, host: Host): boolean {
  const { daemon, ring } = host;
  if (!host.isQuorate || daemon!.isStopping || host.isDrained || host.resource.failsToStop) return false;
  const awaitsPeer = setting.rule === 'cman_pair' && host.hasFencedPeer && ring.length === 1 && !daemon!.mayStartWork;
  if (awaitsPeer || !host.hasManager) return false;
  const sound = ring.filter(({ resource }) => !resource.failsToStop);
  if (sound.length < ring.length && !wouldBeQuorate(sound, setting)) return false;
  // Without a provider, every ring calls itself quorate. Half of a pair may go on once the operator has switched the other off.
  if (setting.method === 'none')
    return sound.length === ring.length && (2 * ring.length > hosts.length || hosts.length === 2);
  // Without a plain majority, startup fencing relies only on the watchdogs that a node has stored.
  if (setting.method === 'watchdog')
    return setting.rule === 'majority' || ring.length === hosts.length || ring.some((other) => !other.hasNewDisk);
  if (setting.method === 'fabric' && !fenceDevice.works(host, host)) return false;
  const needsFencing = (other: Host): boolean =>
    ring.includes(other) ? other.resource.failsToStop : !checker.knowsStop(ring, other);
  return hosts.filter(needsFencing).every((other) => fenceDevice.canFence(host, other));
}
