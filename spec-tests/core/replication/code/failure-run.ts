import type { Plugin } from 'chorale/sdk';
import { SimulatedDeployments } from '../../../../core/sdk/testing/deployments.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { ServiceCodes } from '../../../../core/sdk/testing/service-code.js';
import { RuleCluster, type RuleClusterOptions } from '../../host/authority/rule-cluster.js';
import { range } from '../../../support/effort.js';
import { SERVICE, ledger } from './ledger.js';
import { LedgerRun } from './upgrade-run.js';

const RULES: readonly RuleClusterOptions[] = [
  { size: 2, quorum: { two_node: 1 } },
  { size: 2, device: 'ffsplit' },
  { size: 3 },
  { size: 2, device: 'lms' },
  { size: 4, quorum: { auto_tie_breaker: 1 } },
];

/**
 * Deploys a durable plugin whose new code may fail on some nodes, under a quorum rule, with a fault during the switch and another during
 * the recovery. The plugin has to serve again, and to keep every result.
 */
export async function runFailingDeployment(seed: number): Promise<void> {
  const random = new Random(seed, 'failing deployment');
  const options = RULES[seed % RULES.length]!;
  const nodes = range(1, options.size);
  const kind = random.pick(['durable', 'durable', 'session'] as const);
  const fails = random.pick([undefined, 'load', 'activated'] as const);
  const onlyOn = random.shuffled(nodes).slice(random.below(nodes.length));
  const first = ledger(kind, 1);
  let rules!: RuleCluster;
  const run = new LedgerRun(kind, random.pick([first, undefined]), nodes, seed, ({ plugins }) => {
    rules = new RuleCluster({ ...options, seed, plugins: (node) => [...plugins(node), deployments.pluginOf(node)] });
    return rules.simulated;
  });
  const { cluster } = run;
  const deployments: SimulatedDeployments = new SimulatedDeployments(cluster, () => undefined);
  const codes = new ServiceCodes(nodes);
  const deploy = async (plugin: Plugin): Promise<void> => deployments.deploy(1, await codes.of(plugin));
  const fault = async (): Promise<void> => {
    const name = random.pick(['power cut', 'power cut', 'crash', 'partition', 'none']);
    if (name === 'power cut') rules.crash(...nodes);
    else if (name === 'crash') rules.crash(random.pick(nodes));
    else if (name === 'partition') rules.split([random.pick(nodes)]);
    await cluster.run(random.pick([20, 1500]));
    rules.split([]);
    rules.start(...nodes);
  };
  const serving = (): number[] =>
    nodes.filter((node) => cluster.node(node).host.service(SERVICE.name)?.durability?.status.state === 'serving');
  try {
    await rules.recover();
    if (run.files.size === 0) await cluster.settled(deploy(first));
    await run.serves(1);
    await cluster.settled(run.add(run.client(1), 'first'));
    for (const node of nodes) cluster.disk(node).volume.latencyMs = random.pick([0.25, 2, 10]);
    run.beginLoad(100);
    void deploy(ledger(kind, 2, { ...(fails && { fails }), onlyOn })).catch(() => undefined);
    await cluster.until(() => nodes.some((node) => run.hosted(node).code!.offered !== undefined), 'an offer');
    await cluster.run(random.uniform(0, random.pick([50, 150, 400])));
    await fault();
    await cluster.run(random.uniform(0, 2000));
    await fault();
    await rules.recover();
    // Code that has gone on without the nodes on which it fails is left only on a command, and a restart may wait for those.
    const hasGoneOn = (node: number): boolean =>
      cluster.node(node).host.codes.records.of(SERVICE.name).left !== undefined;
    await cluster.until(
      () => serving().length > 0 || (fails !== undefined && run.files.size > 0 && nodes.some(hasGoneOn)),
      'the plugin serves',
    );
    await cluster.settled(deploy(ledger(kind, 3)));
    await run.serves(3);
    await run.check();
  } finally {
    cluster.close();
  }
}
