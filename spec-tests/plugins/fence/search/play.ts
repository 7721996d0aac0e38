import { Checker } from './checker.js';
import { StepGenerator, settingOf } from './generator.js';
import { formatHistory, formatSetting, parseHistory, type History, type Setting, type Step } from './history.js';
import type { Host } from './host.js';
import { recover, settle } from './liveness.js';
import { narrowWorld } from './narrow-world.js';
import { Property, type Violation } from './properties.js';
import { perform, repairOf } from './steps.js';
import type { Log, World } from './world.js';

export interface Outcome {
  /** The steps up to the violation. */
  readonly history: History;
  readonly violation: Violation | undefined;
  /** The node that had the work after the last step. */
  readonly owner: number | undefined;
}

export function replay({ setting, steps }: History, log?: Log): Promise<Outcome> {
  return play(setting, () => steps, log);
}

/** For the mutations. */
export async function runHistory(text: string): Promise<{ violations: Violation[] }> {
  const { violation } = await replay(parseHistory(text));
  return { violations: violation === undefined ? [] : [violation] };
}

/** Plays the random history of the setting's seed. */
export function explore(setting: Setting): Promise<Outcome> {
  return play(setting, function* (world) {
    const generator = new StepGenerator(world);
    yield* generator.upgrade();
    yield* generator.faults();
  });
}

/** For the mutations: the search, limited to the settings that match. `count` selects one of their seeds, from 1 on. */
export async function runSearch(count: number, settings: RegExp): Promise<{ violations: Violation[] }> {
  let seed = 0;
  for (let left = count; left > 0;) if (settings.test(formatSetting(settingOf(++seed)))) left--;
  const { history, violation } = await explore(settingOf(seed));
  if (violation === undefined) return { violations: [] };
  return { violations: [{ ...violation, text: `${violation.text}: '${formatHistory(history)}'` }] };
}

export async function play(setting: Setting, stepsOf: (world: World) => Iterable<Step>, log?: Log): Promise<Outcome> {
  // Imported here, because the narrow search needs none of the daemon's parts.
  const create =
    setting.variant === 'whole' ? (await import('../../../system/whole/world.js')).wholeWorld : narrowWorld;
  const world: World = await create(setting, log);
  const checker = (world.observer = new Checker(world));
  const steps: Step[] = [];
  let owner: number | undefined;
  try {
    await world.setUp?.();
    await recover(world, checker);
    for (const step of stepsOf(world)) {
      if (checker.violation !== undefined) break;
      const isLoneOutage =
        step.action === 'outage' && [step, ...steps.slice(-1)].every(({ wait }) => wait === 'settle');
      if (isLoneOutage && toleratesOutage(world)) checker.beginOutage(world.host(step.node));
      steps.push(step);
      perform(world, step.action, world.host(step.node));
      await (step.wait === 'settle' ? settle(world, checker) : world.cluster.run(step.wait));
      checker.endOutage();
    }
    owner = world.copies[0]?.id;
    await finish(world, checker);
    if (checker.violation === undefined) await world.verify?.();
  } catch (error) {
    world.note((error as Error).stack!);
    checker.violate(Property.NO_ERROR, (error as Error).message.split('\n')[0]);
  } finally {
    world.cluster.close();
  }
  return { history: { setting, steps }, violation: checker.violation, owner };
}

/**
 * Under the other rules, a single node can keep or regain quorum, and then fences the others. Only a node whose power can be cut
 * has a `quorum_loss_delay`.
 */
function toleratesOutage({ setting, hosts }: World): boolean {
  const isSound = (host: Host): boolean => host.takesCommands && !repairOf(host);
  const hasDelay = setting.method !== 'fabric' && setting.method !== 'none';
  return setting.manager === 'amf' && setting.rule === 'majority' && hasDelay && hosts.every(isSound);
}

/** Looks for the work with all faults in place, then with the network and the devices healed, and then with all hosts. */
async function finish(world: World, checker: Checker): Promise<void> {
  await settle(world, checker);
  if (checker.violation !== undefined) return;
  const impaired = world.hosts.filter((host) => host.isImpaired);
  for (const host of impaired) perform(world, 'heal', host);
  if (impaired.length > 0) await settle(world, checker);
  await recover(world, checker);
}
