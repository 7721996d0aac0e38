import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError, printable, type CommandContext } from 'chorale/sdk/cli';
import type { AmfTree } from '../index.js';
import type { TrialRequest } from '../messages.proto.js';
import { Operations } from '../protocol.js';
import { shortOf } from './names.js';
import { retried, type OpenAmf } from './open.js';
import { failed } from './stack.js';

export type Application = AmfTree['applications'][number];
type Unit = Application['groups'][number]['units'][number];

const POLL_MS = 100;
const PROGRESS_MS = 10_000;
/** The time for which an application may have no node that could start it. */
const NO_NODE_MS = 15_000;
/** The timeout of a command that waits for the disks after a trial. */
const STORE_MS = 5000;

export function applicationIn(tree: Partial<AmfTree>, name: string): Application | undefined {
  return tree.applications?.find((one) => one.name === `safApp=${name}`);
}

export function unitsOf({ groups }: Application): Unit[] {
  return groups.flatMap(({ units }) => units);
}

/** The nodes on which an application is active. */
export function nodesOf(application: Application): string[] {
  const active = application.instances.flatMap((one) => one.active);
  return unitsOf(application).flatMap(({ name, node }) => (active.includes(name) ? shortOf(node) : []));
}

/** Resolves to the text for the operator when the application runs, or is locked. Rejects when it has failed on every node. */
export function untilRunning(amf: OpenAmf, name: string, context: CommandContext): Promise<string> {
  const tried = new Set<string>();
  let usableAt = performance.now();
  return until(amf, name, context, (tree, isSettled) => {
    const application = applicationIn(tree, name);
    if (application === undefined) {
      if (isSettled) throw failed(`${name} has been removed meanwhile`);
      return undefined;
    }
    const { instances } = application;
    assertStopped(application);
    if (!isSettled) return undefined;
    if (instances.every(({ assignment }) => assignment !== 'UNASSIGNED'))
      return `${name} runs on ${nodesOf(application).join(', ')}.`;
    if (isLocked(tree, application)) return `${name} is locked, and starts when it is unlocked.`;
    const units = unitsOf(application);
    for (const unit of units) if (unit.presence === 'INSTANTIATION_FAILED') tried.add(unit.name);
    const isUsable = units.some((unit) => !tried.has(unit.name) && mayStart(unit, tree));
    if (isUsable || !tree.started) usableAt = performance.now();
    if (isUsable || (tried.size === 0 && performance.now() - usableAt < NO_NODE_MS)) return undefined;
    const remedy = `AMF keeps it. Correct the cause, or run "chorale amf set ${name}" or "chorale amf remove ${name} --force"`;
    throw failed(`${name} does not run: ${reasonOf(application)}\n${remedy}`);
  });
}

function isLocked(tree: Partial<AmfTree>, application: Application): boolean {
  return [tree, application, ...application.groups, ...application.instances].some(({ admin }) => admin !== 'UNLOCKED');
}

/** Resolves to the reason why a trial has failed. That is empty if it has passed, was replaced, or waits for an unlock. */
export function untilTried(amf: OpenAmf, name: string, id: string, context: CommandContext): Promise<string> {
  let endedAt: number | undefined;
  return until(amf, name, context, async (tree, isSettled) => {
    const { trials, isBeingStored } = await retried(() => amf.perform(Operations.trials, {}));
    const trial = trials.find((one) => one.id === id);
    if (trial === undefined || trial.failure !== undefined) {
      endedAt ??= performance.now();
      return isBeingStored && performance.now() - endedAt < STORE_MS ? undefined : (trial?.failure ?? '');
    }
    const application = applicationIn(tree, name);
    // The earlier definition has to stop first.
    if (application !== undefined && !isSettled) assertStopped(application);
    return application !== undefined && isLocked(tree, application) ? '' : undefined;
  });
}

/** Waits for the trial of this command's change. If that fails, it rejects once the rollback has had its effect. */
export async function assertPassed(
  amf: OpenAmf,
  { application: name, before }: TrialRequest,
  id: string,
  context: CommandContext,
): Promise<void> {
  const failure = await untilTried(amf, name, id, context);
  if (failure === '') return;
  const effect = await (before === undefined ? untilGone : untilRunning)(amf, name, context).catch((error: unknown) => {
    if (error instanceof CommandError) return error.message;
    throw error;
  });
  throw failed(`${name} has failed its first start: ${printable(failure)}\nThe change is rolled back. ${effect}`);
}

export function untilGone(amf: OpenAmf, name: string, context: CommandContext): Promise<string> {
  return until(amf, name, context, (tree) => {
    const application = applicationIn(tree, name);
    if (application === undefined) return `${name} has stopped, and is removed.`;
    assertStopped(application);
    return undefined;
  });
}

/** Polls the tree until `verdict` has a result. Only --timeout limits that, because the agents have their own timeouts. */
export async function until(
  amf: OpenAmf,
  name: string,
  { io, daemon }: CommandContext,
  verdict: (tree: Partial<AmfTree>, isSettled: boolean) => string | undefined | Promise<string | undefined>,
): Promise<string> {
  const began = performance.now();
  for (let reports = 1; ; await sleep(POLL_MS)) {
    const { done } = await amf.perform(Operations.settled, { application: `safApp=${name}` });
    const tree = await amf.tree();
    const result = await verdict(tree, done);
    if (result !== undefined) return result;
    const elapsed = performance.now() - began;
    const state = stateOf(tree, name);
    if (elapsed > (daemon().timeout ?? Infinity) * 1000)
      throw failed(`AMF is still changing ${name} (${state}): see "chorale amf"`);
    if (elapsed > reports * PROGRESS_MS) io.err(`Waiting (${(reports++ * PROGRESS_MS) / 1000} s): ${state}`);
  }
}

function mayStart({ node: name, admin, operational }: Unit, { nodes = [] }: Partial<AmfTree>): boolean {
  const node = nodes.find((one) => one.name === name)!;
  return node.isUp && [node.admin, admin].every((one) => one === 'UNLOCKED') && operational === 'ENABLED';
}

export function assertStopped(application: Application): void {
  const unit = unitsOf(application).find(({ presence }) => presence === 'TERMINATION_FAILED');
  if (unit === undefined) return;
  const what = `${shortOf(application.name)} has failed to stop on ${shortOf(unit.node)}`;
  throw failed(`${what}: ${reasonOf(application)}\nSee "chorale status"`);
}

export function reasonOf({ groups, instances }: Application): string {
  const errors = groups.map((one) => one.lastError);
  return printable([...errors, ...instances.map((one) => one.outage)].find(Boolean) ?? 'see the log');
}

/** The changes or the outage that a command for the application waits for. */
export function stateOf(tree: Partial<AmfTree>, applicationName: string): string {
  const application = applicationIn(tree, applicationName);
  const isLost = ({ node }: Unit): boolean => tree.nodes?.find(({ name }) => name === node)?.awaitsFencing === true;
  const units = (application ? unitsOf(application) : []).filter((unit) => !isLost(unit));
  const changing = units.flatMap(({ node, components }) =>
    components
      .filter(({ presence }) => presence.endsWith('ING'))
      .map(
        ({ name, presence }) =>
          `${shortOf(name)} is ${presence === 'TERMINATING' ? 'stopping' : 'starting'} on ${shortOf(node)}`,
      ),
  );
  const stuck = units.find(({ presence }) => presence === 'TERMINATION_FAILED');
  const failure = stuck && `${applicationName} has failed to stop on ${shortOf(stuck.node)}`;
  const outage = application?.instances.map((one) => one.outage).find(Boolean);
  return printable(changing.join(', ') || (outage ?? failure ?? 'other changes are in progress'));
}
