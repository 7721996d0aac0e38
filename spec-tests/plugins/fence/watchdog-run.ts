import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { FenceCluster } from './cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const EVIDENCE = 'fence: a node counts as fenced by its watchdog only after its reset';
const ONE_ACTIVE = 'fence: no work moves before its node is fenced';
const SPARED = 'fence: a watchdog resets no healthy or gracefully stopped node';
const END = 'fence: every victim is fenced in the end';

const FAULTS = 3;
const TIMEOUT_S = 10;

/** AMF on nodes that have watchdogs and no fence devices. */
class WatchdogRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly random: Random;
  /** The nodes that a fault has hit. */
  private readonly hit = new Set<number>();

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'watchdog');
    const daemon = { watchdog_timeout: `${TIMEOUT_S}` };
    const world = new FenceCluster({
      nodes: seed % 3 === 0 ? 5 : 3,
      seed,
      daemon,
      fence: () => [],
      amf: true,
      parameters: QUICK_RING,
    });
    this.world = world;
    this.cluster = world.cluster;
    this.nodeIds = world.ids;
    world.wasReset = (node) => {
      if (!this.hit.has(node)) this.violate(SPARED, `node ${node} is reset at ${Math.round(this.cluster.now)} ms`);
    };
    world.workStarted = (node) => {
      if (world.active.some((other) => other !== node)) this.violate(ONE_ACTIVE, `it runs on ${world.active.join()}`);
    };
  }

  protected async go(): Promise<void> {
    const { world, random } = this;
    for (let fault = 0; fault < FAULTS && this.violations.length === 0; fault++) {
      await this.repair();
      const victim = random.chance(0.7) ? world.active[0]! : random.pick(this.nodeIds);
      if (random.chance(0.2)) {
        await world.shutDown(victim);
        await this.cluster.run(1500 * TIMEOUT_S);
        continue;
      }
      this.fail(victim);
      await this.awaitFencing(victim);
    }
  }

  private fail(victim: number): void {
    const { world, random } = this;
    const watchdog = world.watchdogOf(victim);
    const after = (delayMs: number, act: () => void): void =>
      this.cluster.program(victim).clock.timer(act).start(delayMs);
    const cutOff = (): void => this.part([victim]);
    this.hit.add(victim);
    const faults = [
      () => world.freeze(victim),
      () => world.killDaemon(victim),
      cutOff,
      // The latest possible reset: the daemon feeds for as long as it may, and dies just before the timeout.
      () => {
        cutOff();
        after(2 * (QUICK_RING.tokenMs + QUICK_RING.consensusMs) + 1000 * (TIMEOUT_S - 2), () =>
          world.killDaemon(victim),
        );
      },
      // A restarted daemon finds the watchdog running, and has no quorum.
      () => {
        cutOff();
        world.killDaemon(victim);
        const restart = (left: number): void => {
          if (left === 0 || !watchdog.isArmed) return;
          world.killDaemon(victim);
          world.start(victim);
          after(500 * TIMEOUT_S, () => restart(left - 1));
        };
        restart(5);
      },
      // It returns with a lockspace.
      () => {
        world.lockspaces.add(victim);
        cutOff();
        after(5000 + random.below(3000), () => this.cluster.partition());
      },
    ];
    random.pick(faults)();
  }

  private async awaitFencing(victim: number): Promise<void> {
    const { world } = this;
    const witness = this.nodeIds.find((node) => node !== victim)!;
    const isOver = (): boolean => this.violations.length > 0 || world.engine(witness).stateOf(victim) === 'fenced';
    await world.until(isOver, `the fencing of node ${victim}`, 120_000);
    if (world.watchdogOf(victim).isArmed || world.active.includes(victim)) this.violate(EVIDENCE, `node ${victim}`);
    await world.until(() => this.violations.length > 0 || world.active.length === 1, 'the takeover');
  }

  private async repair(): Promise<void> {
    const { world, nodeIds } = this;
    for (const node of this.hit) world.powerOff(node);
    this.hit.clear();
    world.lockspaces.clear();
    this.cluster.partition();
    world.start(...nodeIds);
    await world.until(
      () => world.active.length === 1 && nodeIds.every((node) => world.engine(node).mayStartWork),
      'work',
      60_000,
    );
    await this.cluster.run(1000 + this.random.below(1000));
  }
}

export function runWatchdog(seed: number): Promise<ServiceRunResult> {
  return new WatchdogRun(seed).play(END);
}
