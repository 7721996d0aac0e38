import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { ManagerCluster, service } from './cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { RULES, growthProblemOf } from '../../system/workloads/supervision-rules.js';

/** A service of the resource manager that starts nowhere or fails to stop, with and without the settings for that. */
class ServiceRecoveryRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly world: ManagerCluster;
  private readonly isOn: boolean;

  constructor(private readonly seed: number) {
    super();
    this.isOn = seed % 4 < 2;
    const attributes = this.isOn ? { fence_on_stop_failure: '1' } : { retry: '0' };
    this.world = new ManagerCluster({ seed, rm: [service('web', attributes)] });
    this.cluster = this.world.cluster;
  }

  protected async go(): Promise<void> {
    const { world, cluster, isOn } = this;
    world.start(...world.ids);
    await world.reaches('web', 'started');
    await world.settle();
    await (this.seed % 2 === 0 ? this.failEverywhere() : this.failToStop());
    world.behaviour = () => 'works';
    await cluster.run(40_000);
    const { state, outage } = world.status('web')!;
    if ((state === 'started') !== isOn) this.violate(RULES.retry, `in the end it is ${state}`);
    if ((outage === undefined) !== (state === 'started')) this.violate(RULES.warning, `it is ${state} in the end`);
    for (const duplicate of world.duplicates) this.violate(RULES.probe, duplicate);
  }

  private async failEverywhere(): Promise<void> {
    const { world, cluster } = this;
    world.calls.length = 0;
    world.behaviour = ({ action }) => (action === 'start' || action === 'status' ? 'fails' : 'works');
    await cluster.run(100_000);
    this.expectWarning('has failed to start');
    const starts = world.calls.filter(({ action, node }) => action === 'start' && node === 3);
    const problem = growthProblemOf(starts.map(({ at }) => at));
    if (this.isOn && problem !== undefined) this.violate(RULES.retry, problem);
  }

  private async failToStop(): Promise<void> {
    const { world, cluster, isOn } = this;
    const { owner } = world.status('web')!;
    world.behaviour = ({ node }) => (node === owner ? 'fails' : 'works');
    await cluster.run(30_000);
    const fenced = world.fencings.map(({ node }) => node);
    if (fenced.join() !== (isOn ? `${owner}` : '')) this.violate(RULES.fencing, `fenced: ${fenced.join(', ')}`);
    if (!isOn) this.expectWarning('has failed to stop');
  }

  private expectWarning(error: string): void {
    const { outage } = this.world.status('web')!;
    if (!outage?.lastError?.includes(error)) this.violate(RULES.warning, `the outage is ${JSON.stringify(outage)}`);
  }
}

export function runServiceRecovery(seed: number): Promise<ServiceRunResult> {
  return new ServiceRecoveryRun(seed).play(RULES.retry);
}
