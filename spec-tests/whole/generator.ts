import { Random } from '../../core/sim/random.js';
import { StepGenerator, step } from '../fence/search/generator.js';
import { PRODUCT_ACTIONS, type Setting, type Step, formatHistory } from '../fence/search/history.js';
import { type Outcome, play } from '../fence/search/play.js';
import type { Log } from '../fence/search/world.js';
import type { ServiceRunResult } from '../sim/cluster-run.js';
import type { WholeWorld } from './world.js';

/** An odd seed has the file of `chorale init`, and an even one a cluster.conf. */
export function wholeSettingOf(seed: number): Setting {
  const random = new Random(seed, 'whole setting');
  const isInit = seed % 2 === 1;
  const hasDevice = isInit && random.chance(0.2);
  return {
    rule: hasDevice ? 'ffsplit' : 'majority',
    size: hasDevice ? 2 : random.pick([3, 3, 3, 3, 3, 3, 4, 5]),
    method: random.weighted({ reboot: 4, dual: 1, off: 1, fabric: 2, watchdog: 1 }),
    manager: isInit ? 'amf' : 'rgmanager',
    stopMs: random.pick([20, 5000]),
    seed,
    hasLeases: isInit,
    variant: 'whole',
  };
}

export function exploreWhole(setting: Setting, log?: Log): Promise<Outcome> {
  return play(setting, (world) => stepsOf(world as WholeWorld), log);
}

/** For the mutations. */
export async function runWhole(seed: number): Promise<ServiceRunResult> {
  const { violation, history } = await exploreWhole(wholeSettingOf(seed));
  return { violations: violation ? [{ ...violation, text: `${violation.text}: '${formatHistory(history)}'` }] : [] };
}

/** The faults and the planned work of the fence search, with commands just before them and during them. */
function* stepsOf(world: WholeWorld): Iterable<Step> {
  const { hosts, setting } = world;
  const random = new Random(setting.seed, 'whole steps');
  const command = (wait: Step['wait']): Step => step(random.pick(PRODUCT_ACTIONS), random.pick(hosts), wait);
  const moment = (): number => Math.round(random.logUniform(2, 3000));
  for (let left = random.between(1, 2); left > 0; left--) yield command(moment());
  for (const steps of [opening(world, random), new StepGenerator(world).faults()]) {
    for (const next of steps) {
      // Durable state is promised only while a disk with it remains.
      if (next.action === 'wipe' && (setting.rule !== 'majority' || hosts.some((host) => host.hasNewDisk))) continue;
      if (random.chance(0.25)) yield command(moment());
      const isInterrupted = next.wait !== 'settle' && random.chance(0.25);
      yield* isInterrupted ? [{ ...next, wait: moment() }, command(next.wait)] : [next];
    }
  }
}

/** The fence search aims at the application. These steps aim at the clients, and at a cluster in maintenance. */
function opening({ hosts, setting, clients }: WholeWorld, random: Random): Step[] {
  const holder = hosts[clients.writers.holder!.id - 1];
  const [a, b] = random.shuffled(hosts);
  const silenceMs = random.between(1000, 12_000);
  const request = ['fabric', 'watchdog'].includes(setting.method) ? 'kill' : 'fence';
  return random.pick([
    [],
    [step('hang', holder, silenceMs), step('thaw', holder, 3000)],
    [step('cut', holder, silenceMs), step('heal', holder, 3000)],
    [step('drain', a, 6000), step('stop', a, 3000), step(request, b, 'settle'), step('start', a)],
  ]);
}
