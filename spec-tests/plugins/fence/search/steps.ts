import { maintenanceOf } from '../../../../core/services/maintenance/contract.js';
import { openFence, type FenceClient } from '../../../../plugins/fence/index.js';
import { type Action, type ProductAction, isProductAction } from './history.js';
import type { Host } from './host.js';
import type { World } from './world.js';

/** Each does nothing where it does not apply, so any part of a history is a history. The operator never lies. */
const STEPS: Record<Exclude<Action, ProductAction>, (host: Host, world: World) => unknown> = {
  start: (host) => host.start(),
  stop: (host) => host.stop(),
  drain: (host) => {
    if (!host.takesCommands) return;
    host.isDrained = true;
    maintenanceOf(host.daemon!.node.host)!.drain(host.id, 'stop', { waiting: ignore, done: ignore });
  },
  resume: (host) => {
    if (!host.takesCommands || !host.isDrained) return;
    maintenanceOf(host.daemon!.node.host)!.resume(host.id, (refusal) => (host.isDrained = refusal !== undefined));
  },
  /** The next daemon has the plugins of this checkout. */
  upgrade: (host) => host.upgrade(),
  /** A host without a daemon is switched off, and gets an empty disk. */
  wipe: (host) => {
    // Only the start record can prove that a reboot has ended a failed stop, so the manual says to keep it.
    if (host.daemon !== undefined || host.resource.hasFailedToStop) return;
    host.powerOff();
    host.replaceDisk();
    host.hasNewDisk = true;
  },
  /** The operator switches a victim off, and tells a quorate node. */
  ack: (host, world) => {
    const others = world.hosts.filter((other) => other !== host && other.takesCommands && other.isQuorate);
    const waiting = others.find(
      ({ daemon }) => daemon!.node.state === 'operational' && daemon!.stateOf(host.id) === 'victim',
    );
    if (waiting === undefined) return;
    host.powerOff();
    for (const { daemon } of waiting.ring) if (daemon) daemon.mayPresumeOpenPort = true;
    const { acknowledged, node } = waiting.daemon!;
    if (node.authority.obstacle?.includes('may be lost, run: chorale fence ack')) world.givesUp?.(host);
    if (world.setting.method === 'none') return void node.authority.acknowledge(host.id);
    command(world, waiting, async (client) => {
      await client.acknowledge(host.id);
      if (!host.hasPower) acknowledged.add(host.id);
    });
  },
  /** The operator runs `chorale fence node` on another node. */
  fence: (host, world) => {
    const other = world.hosts.find((one) => one !== host && one.takesCommands && one.isQuorate);
    if (other === undefined || !host.takesCommands) return;
    host.daemon!.isRequested = true;
    command(world, other, (client) => client.fence(host.id));
  },
  unfence: (host, world) => {
    if (host.takesCommands && host.daemon!.stateOf(host.id) === 'fenced')
      command(world, host, (client) => client.unfence());
  },
  heal: (host) => (host.isCut = host.isSplit = host.isBlind = host.hasBrokenDevice = false),
  thaw: (host) => host.thaw(),
  /** Only the daemon dies. */
  kill: (host) => host.kill(),
  power: (host) => host.powerOff(),
  /** The whole host stalls, except for its watchdog. */
  hang: (host) => host.hang(),
  /** The host loses every network. */
  cut: (host) => (host.isCut = true),
  /** The switch restarts: all hosts lose every network for 2 s, and this one for a little longer. */
  outage: (last, world) => {
    for (const host of world.hosts.filter(({ isCut }) => !isCut)) {
      host.isCut = true;
      const timer = world.clock.timer(() => {
        host.isCut = false;
        world.changed();
      });
      timer.start(host === last ? 2700 : 2000);
    }
  },
  /** The host moves to the other side of a partition. Both sides reach the devices. */
  split: (host) => (host.isSplit = true),
  /** The host cannot reach the quorum device's server. */
  blind: (host) => (host.isBlind = true),
  /** The fence device fails for this host's port. */
  break: (host) => (host.hasBrokenDevice = true),
  /** The host's running copy can no longer be stopped. */
  jam: ({ resource }) => (resource.isJammed ||= resource.isActive && !resource.isStopping),
};

export function perform(world: World, action: Action, host: Host): void {
  world.note(`${action} ${host.id}`);
  if (isProductAction(action)) return world.performOnProduct(action, host);
  world.observer.performing(action);
  STEPS[action](host, world);
  world.changed();
}

/** The next step of an operator who puts the host back into service, by the manual. */
export function repairOf(host: Host): Action | undefined {
  if (host.isImpaired) return 'heal';
  if (host.isHung) return 'thaw';
  if (host.resource.failsToStop) return 'power';
  if (host.daemon === undefined) return 'start';
  if (!host.takesCommands) return undefined;
  return host.isDrained ? 'resume' : undefined;
}

/** The daemon may refuse the command, or end before it answers. */
/** `chorale fence node`, for each absent peer that the host's status awaits. */
export function fenceAwaitedPeers(world: World, host: Host): void {
  for (const id of host.daemon!.awaitedPeers) {
    const { daemon } = world.host(id);
    if (daemon !== undefined) daemon.isRequested = true;
    command(world, host, (client) => client.fence(id));
  }
}

function command(world: World, host: Host, run: (client: FenceClient) => Promise<void>): void {
  openFence(world.cluster.program(host.id)).then(run).catch(ignore);
}

function ignore(): void {}
