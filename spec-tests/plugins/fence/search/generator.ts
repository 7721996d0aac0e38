import { Random } from '../../../../core/sdk/testing/random.js';
import { detectionMsOf } from './configuration.js';
import { MANAGERS, nodesOf, type Action, type Setting, type Step } from './history.js';
import type { Host } from './host.js';
import { repairOf } from './steps.js';
import type { World } from './world.js';

/** Small clusters are more frequent: they cost less, and fewer faults bring them to their limits. */
const SIZES: Record<Exclude<Setting['rule'], 'no_provider'>, readonly number[]> = {
  majority: [2, 3, 3, 3, 3, 3, 4, 5],
  weighted: [2, 3, 4, 5],
  two_node: [2],
  cman_pair: [2],
  tie: [2, 2, 3, 4],
  last_man: [3, 4, 4, 5],
  ffsplit: [2, 2, 2, 4],
  lms: [2, 2, 3, 3, 3, 3, 4, 5],
  disk: [2, 2, 3, 4],
};
/** The clusters in which the manual allows the watchdog. */
const WATCHDOG_SIZES: typeof SIZES = {
  majority: [2, 3, 4, 5],
  weighted: [2, 3, 4, 5],
  two_node: [],
  cman_pair: [],
  tie: [2],
  last_man: [3],
  ffsplit: [2, 4],
  lms: [2],
  disk: [2, 3, 4],
};
const RULE_WEIGHTS = { majority: 6, weighted: 1, two_node: 2, tie: 2, last_man: 1, ffsplit: 4, lms: 4, disk: 1 };
const WAITS = [5, 50, 300, 1500, 2500, 4000, 12_000, 'settle'] as const;
const FAILURES = ['kill', 'power', 'hang', 'cut', 'split'] as const;

/** With `release`, a commit, some settings have nodes that run its plugins until their upgrade. */
export function settingOf(seed: number, release?: string): Setting {
  const random = new Random(seed, 'setting');
  const rule = random.weighted(RULE_WEIGHTS);
  const size = random.pick(SIZES[rule]);
  // The manual asks for power devices where both sides of a split are quorate.
  const allowsFabric = rule !== 'two_node' && rule !== 'disk';
  const allowsWatchdog = WATCHDOG_SIZES[rule].includes(size);
  const setting = withVariations({
    rule,
    size,
    method: random.weighted({ reboot: 2, off: 2, fabric: allowsFabric ? 3 : 0, watchdog: allowsWatchdog ? 3 : 0 }),
    manager: random.pick(MANAGERS),
    stopMs: random.pick([20, 5000]),
    seed,
    hasLeases: random.chance(0.2),
  });
  if (release === undefined || !random.chance(0.15)) return setting;
  const nodes = random.shuffled(nodesOf(setting)).slice(random.below(size)).sort();
  return { ...setting, released: { commit: release, nodes } };
}

function withVariations(setting: Setting): Setting {
  const random = new Random(setting.seed, 'variations');
  const { rule, method } = setting;
  return {
    ...setting,
    ...(rule === 'two_node' && random.chance(0.6) && { rule: 'cman_pair' }),
    ...(method === 'off' && random.chance(0.5) && { method: 'dual' }),
    ...(random.chance(rule === 'majority' ? 0.35 : 0.05) && { hasLeases: true, variant: 'init' }),
  };
}

/** Chooses each step when the one before has ended, so that it can aim at the node that has the work. */
export class StepGenerator {
  private readonly random: Random;

  constructor(private readonly world: World) {
    this.random = new Random(world.setting.seed, 'steps');
  }

  /** Any faults, in any order. */
  *faults(): Iterable<Step> {
    const { random } = this;
    for (let left = random.between(1, 3); left > 0; left--) {
      if (random.chance(this.world.setting.hasLeases ? 0.35 : 0.1)) yield* this.silences();
      else if (random.chance(0.55) && this.world.hosts.length > 1) yield* this.varied(this.situation());
      else for (let count = random.between(2, 6); count > 0; count--) yield this.anyStep();
    }
  }

  /** A rolling upgrade, with one fault at a time. */
  *upgrade(): Iterable<Step> {
    const { random, world } = this;
    for (const host of random.shuffled(world.hosts.filter(({ hasRelease }) => hasRelease))) {
      if (random.chance(0.6)) {
        yield step(random.pick([...FAILURES, 'stop']), random.pick([this.owner, random.pick(world.hosts)]), 'settle');
        yield* this.repairs();
      }
      if (random.chance(0.3)) yield step('drain', host, 'settle');
      yield step('upgrade', host, 5);
      yield step('stop', host, 'settle');
      yield* this.repairs();
    }
  }

  private get owner(): Host {
    return this.world.copies[0] ?? this.random.pick(this.world.hosts);
  }

  private *repairs(): Iterable<Step> {
    const { hosts } = this.world;
    for (const action of ['heal', 'thaw', 'start', 'resume'] as const) {
      const due = hosts.filter((host) => repairOf(host) === action);
      for (const host of due) yield step(action, host, host === due.at(-1) ? 'settle' : 5);
    }
  }

  /** Independent choices would rarely give the many steps after which nodes know different things. */
  private situation(): Step[] {
    const { random, world, owner } = this;
    const hosts = random.shuffled(world.hosts);
    const [a, b, ...rest] = hosts;
    const fail = (host: Host): Step => step(random.pick(FAILURES), host);
    const end = (host: Host): Step => step(random.pick(['stop', 'stop', 'kill', 'power']), host);
    const isolate = (host: Host): Step => step(random.pick(['cut', 'cut', 'split']), host);
    const all = (action: Action, some: Host[], waitMs?: number): Step[] =>
      some.map((host) => step(action, host, waitMs));
    return random.pick([
      // The owner's daemon restarts beside its copy.
      [step('kill', owner), step('start', owner)],
      // A stop fails.
      [step('jam', owner, 5), step(random.pick(['stop', 'drain', 'kill', 'split']), owner), step('start', owner)],
      // A node fails during a planned stop.
      [step('stop', owner, random.pick([5, 300, 1500])), fail(random.pick([owner, a]))],
      // A node fails while the work outlasts a loss of quorum, or just afterwards.
      [step('outage', b, 'settle'), step('outage', a, random.between(500, 4000)), fail(random.pick([owner, b]))],
      // The work is moving when quorum is lost.
      [step('drain', owner, random.pick([5, 30, 50, 5030])), step('outage', a)],
      // A node misses another's return, and is then left alone.
      this.missedReturn(),
      // A node returns before it could be fenced, and is then needed.
      [step('break', a, 5), isolate(a), step('heal', a, 5), step('break', a), fail(b), step('heal', a)],
      // All nodes that know of a fencing are gone when its victim returns.
      [isolate(a), ...[b, ...rest].map(end), step('heal', a), ...all('start', rest)],
      // A node gets a new disk while another is in maintenance.
      [step('stop', a), end(b), step('wipe', b, 5), step('start', b)],
      // The cluster stops, and a part of it starts.
      [...all(random.pick(['stop', 'power', 'kill']), hosts, 5), step('stop', a), ...all('start', [b, ...rest])],
      // The network between the nodes stays broken while the victim boots.
      [step('split', a, 'settle')],
      // The operator reboots a node whose vote may be needed.
      [step('stop', a), step(this.request, b, 'settle')],
      // Something happens to the others, or to the device, between "off" and "on".
      [
        step(random.pick([this.request, 'kill']), a, random.between(100, 4000)),
        random.pick([
          step(
            'stop',
            world.hosts.find((host) => host !== a)!,
          ),
          fail(b),
          step(this.request, b),
          step('break', a),
        ]),
      ],
      // A node restarts while a fencing is stuck.
      [step('break', a, 5), fail(a), end(b), step('start', b), step(random.pick(['heal', 'ack']), a)],
    ]);
  }

  private get request(): Action {
    return fenceRequestOf(this.world.setting);
  }

  /** Hosts are paused or cut off one after another, as in a backup of virtual machines. */
  private *silences(): Iterable<Step> {
    const { random, world } = this;
    for (let left = random.between(1, 3); left > 0; left--) {
      const host = random.pick(world.hosts);
      const [begin, end] = random.pick<Action[]>([
        ['hang', 'thaw'],
        ['cut', 'heal'],
      ]);
      yield step(begin, host, Math.round(random.logUniform(300, 2 * detectionMsOf(world.setting))));
      yield step(end, host, left === 1 ? 'settle' : random.pick([300, 1500, 4000]));
    }
  }

  private missedReturn(): Step[] {
    const { random, world, owner } = this;
    const [absent, returning, ...others] = [...random.shuffled(world.hosts.filter((host) => host !== owner)), owner];
    return [
      step('stop', returning),
      step('cut', absent),
      step('start', returning),
      ...others.map((host) => step('stop', host)),
      step(random.chance(0.5) ? 'hang' : random.pick(FAILURES), returning),
      step('heal', absent),
    ];
  }

  private *varied(steps: readonly Step[]): Iterable<Step> {
    const { random } = this;
    for (const one of steps) {
      if (random.chance(0.1)) yield this.anyStep();
      if (!random.chance(0.05)) yield random.chance(0.25) ? { ...one, wait: this.anyWait() } : one;
    }
  }

  private anyStep(): Step {
    const { random, world } = this;
    const impaired = world.hosts.filter((host) => repairOf(host) !== undefined);
    const host = random.pick([...world.hosts, ...world.copies, ...impaired]);
    return step(random.weighted(this.weightsOf(host) as Record<Action, number>), host, this.anyWait());
  }

  private anyWait(): Step['wait'] {
    const wait = this.random.pick(WAITS);
    return wait === 'settle' ? wait : Math.round(wait * this.random.uniform(0.7, 1.3));
  }

  private weightsOf(host: Host): Partial<Record<Action, number>> {
    const { rule, method } = this.world.setting;
    return {
      ...(host.daemon === undefined && { start: 16, wipe: 3 }),
      ...(host.isHung && { thaw: 6, kill: 1 }),
      ...(host.isRunning && { stop: 4, drain: 1, kill: 2, power: 1, hang: 2, outage: 2 }),
      ...(host.isRunning && host.isDrained && { resume: 4 }),
      ...(host.isRunning && !host.isPortOpen && { unfence: 4 }),
      ...(host.resource.isActive && { jam: 1 }),
      ...(host.isImpaired ? { heal: 10, ack: 2 } : { cut: 2, split: 2 }),
      ...((rule === 'ffsplit' || rule === 'lms') && { blind: 1 }),
      ...(method !== 'watchdog' && method !== 'none' && { break: 1 }),
    };
  }
}

/** The operator's way to take a node out. A node whose fabric port was closed on request does not come back by itself. */
export function fenceRequestOf({ method }: Setting): Action {
  return ['fabric', 'watchdog', 'none'].includes(method) ? 'kill' : 'fence';
}

/** The default wait is enough for a new ring, a device's vote and a fencing. */
export function step(action: Action, { id }: Host, wait: Step['wait'] = 10_000): Step {
  return { action, node: id, wait };
}
