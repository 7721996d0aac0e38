/** Measures writes, locks and failover on three nodes of Chorale, etcd or NATS, and prints one line of JSON. See README.md. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { flushAndExit } from '../core/platform/process-end.js';
import type { Values } from './compare/figures.js';
import { ChoraleNodes } from './coordination/chorale-nodes.js';
import { measureDefined } from './coordination/defined.js';
import { digestPercent } from './coordination/digests.js';
import { measureLargeState } from './coordination/large-state.js';
import { measure } from './coordination/measure.js';
import { startEtcd, startNats } from './coordination/peers.js';
import { Servers } from './coordination/system.js';
import { rounded } from './ring/result.js';

const SYSTEMS = { chorale: ChoraleNodes.start, etcd: startEtcd, nats: startNats };
const TMPFS_MAGIC = 0x01021994;

const command = new Command('coordination')
  .description('Measure writes, locks and failover on three nodes, on the loopback addresses of a network namespace.')
  .addOption(new Option('--system <name>', 'what to measure').choices(Object.keys(SYSTEMS)).default('chorale'))
  .addOption(new Option('--large-state', 'measure a deployed service with a million keys instead').conflicts('system'))
  .option('--seconds <s>', 'the duration of each workload', Number, 2)
  .option('--real-time', "run Chorale's daemons at their default priority", false)
  .option('--directory <path>', 'where the nodes store their data, on a real file system', '/var/tmp');
const options = command
  .parse()
  .opts<{ system: keyof typeof SYSTEMS; seconds: number; realTime: boolean; largeState?: true; directory: string }>();
if (!(options.seconds > 0)) command.error('error: --seconds must be a positive number');
if (statfsSync(options.directory).type === TMPFS_MAGIC) {
  command.error(`error: ${options.directory} is in memory, where a sync costs nothing: name another --directory`);
}

const directory = mkdtempSync(join(options.directory, 'chorale-bench-'));
const servers = new Servers();
const interrupted = new Promise<never>((_resolve, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => reject(new Error(`ended by ${signal}`)));
});

async function measureAll(): Promise<Values> {
  if (options.largeState) return measureLargeState(servers, directory, options);
  const system = await SYSTEMS[options.system](servers, directory, options.realTime);
  const values = await measure(system, servers, options.seconds);
  await servers.close();
  if (options.system !== 'chorale') return values;
  const defined = await measureDefined(servers, mkdtempSync(join(directory, 'd')), options);
  return { ...values, ...defined, digestPercent: await digestPercent() };
}

try {
  const values = await Promise.race([measureAll(), interrupted]);
  console.log(JSON.stringify(rounded({ system: options.system, ...values })));
} catch (error) {
  console.error(`${(error as Error).message}\n${servers.output}`);
  process.exitCode = 1;
} finally {
  await servers.close();
  rmSync(directory, { recursive: true, force: true });
}
// The clients would reconnect for ever.
await flushAndExit();
