import { messageOf } from '../../../../core/base/errors.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import type { ServiceRunResult } from '../../sim/cluster-run.js';
import type { Procedure } from '../procedures.js';
import { ProcedureCluster, type Setting } from './cluster.js';
import { SimulatedOperator } from './operator.js';
import { TODAY, builtRelease } from './release.js';
import { RULES, type Rule } from './rules.js';

const CHECK_INTERVAL_MS = 200;

/** A procedure that may use the simulator's faults. */
export interface Scenario extends Omit<Procedure, 'run'> {
  readonly suits?: (rule: Rule, size: number) => boolean;
  run(operator: SimulatedOperator): Promise<void>;
}

export interface Cell extends Setting {
  readonly scenario: Scenario;
}

/** A scenario under every rule and size. Any eight seeds in a row give each cell all combinations of its three choices. */
export function cellsOf(scenario: Scenario, seed: number): Cell[] {
  const { name, minimumHosts = 1, isManaged, suits = () => true } = scenario;
  return RULES.filter(({ provider }) => !isManaged || provider === undefined).flatMap((rule) =>
    rule.sizes
      .filter((size) => size >= minimumHosts && suits(rule, size))
      .map((size) => {
        const variant = seed + new Random(size, `${name} ${rule.name}`).below(8);
        const hasFencing = rule.name === 'two_node' || (rule.provider !== 'none' && variant % 4 < 2);
        const isAsInit = rule.provider !== 'none' && variant % 8 < 4;
        return { scenario, rule, size, seed, hasFencing, isAsInit, slow: variant % 2 === 0 ? 'map' : 'checkpoint' };
      }),
  );
}

export function titleOf({ scenario, rule, size, slow, hasFencing, isAsInit, seed }: Cell): string {
  return `${scenario.name}: ${size} with ${rule.name}, slow ${slow}, ${hasFencing ? '' : 'no '}fencing, ${isAsInit ? 'as init, ' : ''}seed ${seed}`;
}

/** A run goes on after a violation, so that a delay does not hide the loss that follows it. */
export async function runCell(cell: Cell): Promise<ServiceRunResult> {
  const { scenario, size } = cell;
  const release = scenario.beginsWith === undefined ? TODAY : await builtRelease(scenario.beginsWith);
  const cluster = new ProcedureCluster(cell, size + (scenario.newHosts?.(size) ?? 0), release);
  const operator = new SimulatedOperator(cluster);
  const run = { hasEnded: false };
  const fail = (error: unknown): void => cluster.failed(messageOf(error).trim());
  void operator
    .setUp()
    .then(() => scenario.run(operator))
    .then(() => operator.verify())
    .catch(fail)
    .finally(() => (run.hasEnded = true));
  try {
    while (!run.hasEnded) {
      await cluster.run(CHECK_INTERVAL_MS);
      operator.workloads.check();
      if (operator.stall !== undefined) throw new Error(operator.stall);
    }
  } catch (error) {
    fail(error);
  } finally {
    cluster.close();
  }
  return { violations: cluster.violations };
}
