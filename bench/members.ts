/**
 * Measures a group with one member on each of three hosts, of which one or all send at full speed. The member uses `chorale/cpg`, or
 * is any program that accepts the commands of cpg/member.ts. Prints one JSON line per run. See README.md.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Command, Option } from 'commander';
import { MemberGroup, type Senders } from './cpg/member-group.js';
import { configurationOf, type Transport } from './ring/cluster-config.js';
import { DaemonProcess, type System } from './ring/daemon-process.js';
import { NetlabHosts } from './ring/hosts.js';
import { wholeNumber } from './whole-number.js';

interface Options {
  readonly size: readonly number[];
  readonly senders: Senders;
  readonly seconds: number;
  readonly runs: number;
  readonly system: System;
  readonly transport: Transport;
  readonly realTime: boolean;
  readonly program?: string;
}

const MEMBERS = [1, 2, 3];
const MEMBER = fileURLToPath(new URL('cpg/member.js', import.meta.url));
const WARM_SECONDS = 1;

async function run(hosts: NetlabHosts, number: number, options: Options): Promise<void> {
  const { system, transport, program, realTime } = options;
  const directory = mkdtempSync(join(tmpdir(), 'chorale-bench-'));
  const configuration = join(directory, 'corosync.conf');
  const addressOf = (id: number): string => hosts.addressOf(id);
  const settings = { nodes: MEMBERS.length, transport, addressOf, network: hosts.network, spinning: false, realTime };
  writeFileSync(configuration, configurationOf(settings));
  const daemons = MEMBERS.map(
    (host) => new DaemonProcess(hosts, system, host, configuration, join(directory, `${host}`)),
  );
  let group: MemberGroup | undefined;
  try {
    for (const daemon of daemons) await daemon.onRingOf(MEMBERS.length);
    const command = program === undefined ? [process.execPath, MEMBER] : [program];
    group = await MemberGroup.beside(daemons, ...command);
    const { senders, seconds } = options;
    for (const size of options.size) {
      const flood = { size, senders, warmSeconds: WARM_SECONDS, seconds };
      const pids = daemons.map(({ pid }) => pid);
      const { messagesPerSecond, processors, otherProcessors } = await group.flood(flood, pids);
      const [daemonMicroseconds, memberMicroseconds] = [otherProcessors, processors].map((share) =>
        Number(((1e6 * share) / messagesPerSecond).toFixed(2)),
      );
      const what = { bench: 'members', run: number, system, transport, size, senders };
      console.log(JSON.stringify({ ...what, messagesPerSecond, daemonMicroseconds, memberMicroseconds }));
    }
  } finally {
    group?.end();
    await Promise.all(daemons.map((daemon) => daemon.end()));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function main(options: Options): Promise<void> {
  const hosts = new NetlabHosts(MEMBERS.length);
  try {
    for (let number = 1; number <= options.runs; number++) await run(hosts, number, options);
  } finally {
    hosts.close();
  }
}

const command = new Command('members')
  .description('Measure the throughput of a group with one member on each of three hosts.')
  .option(
    '--size <bytes,...>',
    'sizes of the messages',
    (text) => text.split(',').map(wholeNumber(16, 1_000_000)),
    [64, 1000],
  )
  .addOption(new Option('--senders <who>').choices(['one', 'all']).default('one'))
  .option('--seconds <s>', 'flood duration', wholeNumber(1, 3600), 2)
  .option('--runs <n>', 'runs, each on a fresh ring', wholeNumber(1, 1000), 3)
  .addOption(new Option('--system <name>').choices(['chorale', 'corosync']).default('chorale'))
  .addOption(new Option('--transport <name>').choices(['udpu', 'udp', 'knet', 'sealed knet']).default('udpu'))
  .option('--real-time', 'daemons have real-time priority, as when they are installed', false)
  .option('--program <file>', 'a member program to use instead of the chorale/cpg one');

main(command.parse().opts<Options>()).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
