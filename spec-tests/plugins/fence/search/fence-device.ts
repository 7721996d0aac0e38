import type { SimulatedProcess } from 'chorale/testing';
import { switchesOf } from './configuration.js';
import type { Daemon } from './daemon.js';
import type { Host } from './host.js';
import type { World } from './world.js';

const AGENT_MS = 700;
/** The time between the "off" and the "on" of a reboot. A ring notices the loss of the host meanwhile. */
const POWER_WAIT_MS = 4000;
/** The device closes the session of an agent that is late by this time, because its host hangs. */
const SESSION_MS = 1300;
const FAILED = 1;
const STATUS_OFF = 2;
const COMMON_ACTIONS = '<action name="off"/><action name="status"/><action name="monitor"/>';
const POWER_ACTIONS = '<action name="on"/><action name="reboot"/>';
const FABRIC_ACTIONS = '<action name="on" automatic="1"/>';

/** The power switch or the fabric switch, with its agent. */
export class FenceDevice {
  /** The processes that a quorate daemon has requested, with its ring at that time. Both can change before they run. */
  private readonly withQuorum = new WeakMap<SimulatedProcess, readonly Host[]>();
  /** The hosts that it has reported as on. */
  private readonly proven = new Set<Host>();

  constructor(private readonly world: World) {}

  requested(host: Host, process: SimulatedProcess): void {
    if (host.isQuorate) this.withQuorum.set(process, host.ring);
  }

  /** A port that is off, and has never been reported as on, may be that of another machine. Only the operator can tell. */
  canFence(from: Host, target: Host): boolean {
    const isOn = switchesOf(this.world.setting).every((device) => this.isOn(device, target));
    return this.works(from, target) && (isOn || this.proven.has(target));
  }

  /** A host that is cut off reaches no device, and its management controller is cut off with it. */
  works(from: Host, target: Host | undefined): boolean {
    return !from.isCut && !target?.hasBrokenDevice && (this.isFabric || !target?.isCut);
  }

  /** Runs the agent. */
  serve(host: Host, agent: SimulatedProcess): void {
    const { runs } = host;
    const after = (delayMs: number, act: () => void): void =>
      host.machine.after(delayMs, () => host.runs === runs && act());
    const lines = agent.command.input!.split('\n').map((line) => line.split('=') as [string, string]);
    const { action, port, ip } = Object.fromEntries(lines);
    const target = this.world.hosts.find(({ id }) => `${id}` === port);
    const witnesses = host.ring.flatMap((one) =>
      one.isRunning && one.reaches(host) && one.ring.includes(host) ? one.daemon! : [],
    );
    const send = (delayMs: number, [first, ...rest]: readonly string[]): void => {
      const expiresAt = this.world.now + delayMs + SESSION_MS;
      after(delayMs, () => {
        if (!agent.running) return;
        const exitCode = this.world.now > expiresAt ? FAILED : this.act(first, ip, host, target, witnesses);
        if (exitCode === FAILED && target?.switchedOff) target.switchedOff.hasFailed = true;
        if (target === host && host.daemon) {
          host.daemon.lacksPortStatus = exitCode === FAILED;
          host.daemon.mayPresumeOpenPort &&= exitCode === FAILED;
        }
        if (exitCode === 0 && rest.length > 0) send(POWER_WAIT_MS, rest);
        else agent.exit(exitCode);
      });
    };
    if (target && ip === 'switch' && (action === 'off' || action === 'reboot'))
      this.world.observer.attempting(target, host, this.withQuorum.get(agent));
    if (action === 'metadata') after(1, () => this.describe(agent));
    else send(AGENT_MS, action === 'reboot' ? ['off', 'on'] : [action]);
  }

  private get isFabric(): boolean {
    return this.world.setting.method === 'fabric';
  }

  private describe(agent: SimulatedProcess): void {
    const actions = COMMON_ACTIONS + (this.isFabric ? FABRIC_ACTIONS : POWER_ACTIONS);
    agent.print(`<resource-agent><actions>${actions}</actions></resource-agent>`);
    agent.exit(0);
  }

  /** Returns the agent's exit code. */
  private act(
    action: string,
    device: string,
    from: Host,
    target: Host | undefined,
    witnesses: readonly Daemon[],
  ): number {
    const { world, isFabric } = this;
    if (!this.works(from, target)) return FAILED;
    if (action === 'monitor') return 0;
    if (target === undefined) return FAILED;
    if (action === 'status' && this.isOn(device, target)) this.proven.add(target);
    if (action === 'status') return this.isOn(device, target) ? 0 : STATUS_OFF;
    world.note(`n${from.id} sends "${action}" for n${target.id}`);
    if (action === 'on' && !isFabric) world.observer.switchingOn(target, from);
    if (action === 'on') this.switchOn(device, target);
    else this.switchOff(device, from, target, witnesses);
    return 0;
  }

  private isOn(device: string, target: Host): boolean {
    return this.isFabric ? target.isPortOpen : target.hasPower && !target.offOutlets.has(device);
  }

  private switchOn(device: string, target: Host): void {
    target.offOutlets.delete(device);
    target.isPortOpen = true;
    if (this.isFabric) this.world.observer.unfenced(target);
    else if (target.switchedOff !== undefined) target.boot();
  }

  private switchOff(device: string, by: Host, target: Host, witnesses: readonly Daemon[]): void {
    const { observer, setting } = this.world;
    if (!this.isFabric && target.offOutlets.add(device).size < switchesOf(setting).length) return;
    observer.fencing(target, by);
    by.hasFencedPeer = true;
    if (this.isFabric) target.isPortOpen = false;
    else if (target.hasPower) {
      target.powerOff();
      target.switchedOff = { by, daemon: by.daemon!, witnesses };
    }
  }
}
