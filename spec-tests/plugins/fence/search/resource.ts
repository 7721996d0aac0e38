import type { Clock } from 'chorale/sdk';
import type { SimulatedProcess } from 'chorale/testing';
import type { SimMachine } from '../../../../core/sdk/testing/machine/machine.js';
import type { ResourceAgents } from '../../../../plugins/rgmanager/node/types.js';
import { AgentMachine } from '../../amf/agent-machine.js';
import { RESOURCE, amfFileOf } from './configuration.js';
import type { Host } from './host.js';
import type { World } from './world.js';

const ACTION_MS = 20;
const FAILED = 1;
const NOT_RUNNING = 7;
const LSB_NOT_RUNNING = 3;

/** A host's copy of the work, with its agent for each manager. Like a mount, it outlives the daemon. */
export class Resource extends AgentMachine {
  /** Every stop fails, until the host reboots. */
  isJammed = false;
  /** Under the resource manager, in any boot. */
  hasFailedToStop = false;
  /** A stop has begun since the last start. Such a copy may still write, but serves nobody. */
  isStopping = false;
  /** The number of starts and stops that have begun. */
  changes = 0;
  private isHalfStopped = false;

  constructor(
    world: World,
    private readonly host: Host,
  ) {
    super(host.id, () => world.cluster, amfFileOf(world.setting));
    this.delayMs = (action) => (action === 'stop' && this.isActive ? world.setting.stopMs : ACTION_MS);
    this.fault = (action) => (action === 'stop' && this.isJammed ? FAILED : undefined);
    this.activated = () => world.observer.started(host);
    this.began = (action) => {
      if (action === 'start' || action === 'stop') {
        world.note(`the agent on n${host.id} runs "${action}"`);
        this.changes++;
        this.isStopping = action === 'stop';
      }
    };
  }

  override get machine(): SimMachine {
    return this.host.machine;
  }

  get isActive(): boolean {
    return this.active.has(RESOURCE);
  }

  get failsToStop(): boolean {
    return this.isJammed && this.isStopping;
  }

  override powerOff(): void {
    super.powerOff();
    this.isJammed = this.isHalfStopped = false;
  }

  /** For the resource manager. Its agents end with the daemon's clock. */
  agents(clock: Clock): ResourceAgents {
    return {
      run: ({ action }, done) => {
        this.begin(action);
        let isKilled = false;
        const timer = clock.timer(() => done({ code: isKilled ? undefined : this.complete(action), text: '' }));
        timer.start(this.delayMs(action));
        return () => {
          isKilled = true;
          timer.start(1);
        };
      },
    };
  }

  /** The installed program of a whole daemon: an OCF agent, which has `monitor`, or an init script, which has `status`. */
  serve(agent: SimulatedProcess): void {
    const [action] = agent.command.arguments!;
    this.begin(action);
    this.host.machine.after(this.delayMs(action), () => {
      if (!agent.running) return;
      const code = action === 'monitor' && !this.isActive ? NOT_RUNNING : this.complete(action);
      agent.exit(action === 'status' && code === NOT_RUNNING ? LSB_NOT_RUNNING : code);
    });
  }

  private begin(action: string): void {
    this.began(action, RESOURCE);
    if (action === 'start') {
      this.active.add(RESOURCE);
      this.activated(RESOURCE);
    }
  }

  private complete(action: string): number {
    if (action === 'stop' && this.isJammed) {
      this.hasFailedToStop = this.isHalfStopped = true;
      return FAILED;
    }
    if (action === 'stop') this.active.clear();
    if (action === 'status' && this.isHalfStopped) return FAILED;
    // A daemon adopts a copy whose stop was interrupted before it had any effect.
    if (action === 'status') this.isStopping = false;
    return action === 'status' && !this.isActive ? NOT_RUNNING : 0;
  }
}
