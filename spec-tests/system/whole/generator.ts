import { Random } from '../../../core/sdk/testing/random.js';
import { StepGenerator, fenceRequestOf, step } from '../../plugins/fence/search/generator.js';
import { FILES, PRODUCT_ACTIONS, type Setting, type Step, formatHistory } from '../../plugins/fence/search/history.js';
import { type Outcome, play } from '../../plugins/fence/search/play.js';
import type { Log } from '../../plugins/fence/search/world.js';
import type { ServiceRunResult } from '../sim/cluster-run.js';
import type { FileKind } from './configuration.js';
import type { WholeWorld } from './world.js';

type Rules = Record<FileKind, readonly Setting['rule'][]>;

const RULES: Rules = {
  init: ['majority'],
  cman: ['majority'],
  pcs: ['majority'],
  openais: ['no_provider', 'no_provider', 'majority'],
};
const RULES_OF_PAIRS: Rules = {
  init: ['ffsplit', 'ffsplit', 'majority'],
  cman: ['cman_pair'],
  pcs: ['two_node', 'two_node', 'two_node', 'ffsplit'],
  openais: ['no_provider'],
};

/** The kinds of file take turns. */
export function wholeSettingOf(seed: number): Setting {
  const random = new Random(seed, 'whole setting');
  const file = FILES[(seed + FILES.length - 1) % FILES.length];
  const size = random.pick([1, 2, 2, 2, 2, 3, 3, 3, 3, 3, 4, 5]);
  const rule = random.pick(size === 2 ? RULES_OF_PAIRS[file] : RULES[file]);
  // Fencing needs a nodelist. The manual asks for power devices where both sides of a split are quorate.
  const isFenced = size > 1 && file !== 'openais' && random.chance(0.6);
  const others = rule === 'two_node' || rule === 'cman_pair' ? 0 : 1;
  const method = random.weighted({ reboot: 4, dual: 1, off: 1, fabric: 2 * others, watchdog: others });
  return {
    rule,
    size,
    method: isFenced ? method : 'none',
    manager: file === 'cman' && isFenced ? 'rgmanager' : 'amf',
    stopMs: random.pick([20, 5000]),
    seed,
    hasLeases: file === 'init',
    variant: 'whole',
    file,
    startsAlone: random.chance(0.4),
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
  const hasSpareDisk = setting.rule === 'majority' && setting.size > 1;
  for (let left = random.between(1, 2); left > 0; left--) yield command(moment());
  for (const steps of [opening(world, random), new StepGenerator(world).faults()]) {
    for (const next of steps) {
      // Durable state is promised only while a disk with it remains.
      if (next.action === 'wipe' && (!hasSpareDisk || hosts.some((host) => host.hasNewDisk))) continue;
      if (random.chance(0.25)) yield command(moment());
      const isInterrupted = next.wait !== 'settle' && random.chance(0.25);
      yield* isInterrupted ? [{ ...next, wait: moment() }, command(next.wait)] : [next];
    }
  }
}

/** The fence search aims at the application. These steps aim at the clients, and at a cluster in maintenance. */
function opening({ hosts, setting, clients }: WholeWorld, random: Random): Step[] {
  const holder = hosts[clients.writers.holder!.id - 1];
  const [a, b = a] = random.shuffled(hosts);
  const silenceMs = random.between(1000, 12_000);
  const stops = (waitMs: number): Step[] => random.shuffled(hosts).map((host) => step('stop', host, waitMs));
  const starts = random.shuffled(hosts).map((host) => step('start', host, random.pick([5, 15_000])));
  return random.pick([
    [],
    [step('hang', holder, silenceMs), step('thaw', holder, 3000)],
    [step('cut', holder, silenceMs), step('heal', holder, 3000)],
    [step('drain', a, 6000), step('stop', a, 3000), step(fenceRequestOf(setting), b, 'settle'), step('start', a)],
    [...stops(random.pick([5, 3000])), step('stop', a, 'settle'), ...starts],
  ]);
}
