/** Measures writes, locks and failover on three nodes of Chorale, etcd or NATS, and prints one line of JSON. See README.md. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { flushAndExit } from '../core/platform/process-end.js';
import { ChoraleNodes } from './coordination/chorale-nodes.js';
import { measureDefined } from './coordination/defined.js';
import { digestPercent } from './coordination/digests.js';
import { measure } from './coordination/measure.js';
import { startEtcd, startNats } from './coordination/peers.js';
import { Servers } from './coordination/system.js';
import { rounded } from './ring/result.js';

const SYSTEMS = { chorale: ChoraleNodes.start, etcd: startEtcd, nats: startNats };
const TMPFS_MAGIC = 0x01021994;

const command = new Command('coordination')
  .description('Measure writes, locks and failover on three nodes, on the loopback addresses of a network namespace.')
  .addOption(new Option('--system <name>', 'what to measure').choices(Object.keys(SYSTEMS)).default('chorale'))
  .option('--seconds <s>', 'the duration of each workload', Number, 2)
  .option('--real-time', "run Chorale's daemons at their default priority", false)
  .option('--directory <path>', 'where the nodes store their data, on a real file system', '/var/tmp');
const options = command
  .parse()
  .opts<{ system: keyof typeof SYSTEMS; seconds: number; realTime: boolean; directory: string }>();
if (!(options.seconds > 0)) command.error('error: --seconds must be a positive number');
if (statfsSync(options.directory).type === TMPFS_MAGIC) {
  command.error(`error: ${options.directory} is in memory, where a sync costs nothing: name another --directory`);
}

const directory = mkdtempSync(join(options.directory, 'chorale-bench-'));
const servers = new Servers();
const interrupted = new Promise<never>((_resolve, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => reject(new Error(`ended by ${signal}`)));
});
try {
  const system = await SYSTEMS[options.system](servers, directory, options.realTime);
  const values = await Promise.race([measure(system, servers, options.seconds), interrupted]);
  await servers.close();
  const defined =
    options.system === 'chorale' &&
    (await Promise.race([measureDefined(servers, mkdtempSync(join(directory, 'd')), options), interrupted]));
  const digests = options.system === 'chorale' && { digestPercent: await digestPercent() };
  console.log(JSON.stringify(rounded({ system: options.system, ...values, ...defined, ...digests })));
} catch (error) {
  console.error(`${(error as Error).message}\n${servers.output}`);
  process.exitCode = 1;
} finally {
  await servers.close();
  rmSync(directory, { recursive: true, force: true });
}
// The clients would reconnect for ever.
await flushAndExit();
