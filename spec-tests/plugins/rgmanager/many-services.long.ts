import { mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from '../../core/cli/processes.js';
import { writeClusterConf } from '../fence/daemons.js';
import { eventually } from '../../support/wait.js';

const PROBE = new URL('../../../dist/spec-tests/support/turn-probe.js', import.meta.url);
const NODES = [1, 2, 3];
const SERVICES = 200;
const RESOURCES = 5;
const PATIENCE_MS = 600_000;
const MAX_STALL_MS = 150;
const MAX_MEMORY_MB = 200;

describe('the resource manager with 200 services of five resources, on three daemons @alone', function () {
  this.timeout(2 * PATIENCE_MS);
  let cluster: TestCluster;
  const fileOf = (name: string): string => join(cluster.directory, name);

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] });
    // A resource runs while its file exists.
    const script = `#!/bin/sh
node=\${CHORALE_SOCKET##*-n}; node=\${node%.sock}; file=${cluster.directory}/runs-$node/$OCF_RESKEY_name
case $1 in
  start) : >$file ;;
  stop) rm -f $file ;;
  *) [ -e $file ] || exit 3 ;;
esac
`;
    writeFileSync(fileOf('script'), script, { mode: 0o755 });
    const fence = `#!/bin/sh\ncase $(cat) in *action=reboot*) rm ${cluster.directory}/runs-1/* ;; esac\n`;
    writeFileSync(fileOf('fence'), fence, { mode: 0o755 });
    const services = Array.from({ length: SERVICES }, (_, service) => {
      const scripts = Array.from({ length: RESOURCES }, (_, at) => {
        const name = `s${service}-${at}`;
        symlinkSync('script', fileOf(name));
        return `<script name="${name}" file="${fileOf(name)}"/>`;
      });
      return `<service name="s${service}" domain="first">${scripts.join('')}</service>`;
    });
    writeClusterConf(cluster, {
      node: (id) => `<fence><method name="power"><device name="pdu" port="${id}"/></method></fence>`,
      more: `<fencedevices><fencedevice name="pdu" agent="${fileOf('fence')}"/></fencedevices>
        <fence_daemon post_join_delay="120"/><service name="chorale/rgmanager" run_dir="RUN"/>
        <rm><failoverdomains><failoverdomain name="first"><failoverdomainnode name="n1"/></failoverdomain></failoverdomains>
        ${services.join('\n')}</rm>`,
    });
    for (const id of NODES) {
      mkdirSync(fileOf(`runs-${id}`));
      const text = readFileSync(cluster.configFile(id), 'utf8');
      writeFileSync(cluster.configFile(id), text.replace('RUN', fileOf(`cman-${id}`)));
    }
  });
  after(() => cluster.close());

  it('starts them and fails them over with bounded memory, and without delaying the token', async () => {
    const running = (id: number): string[] => readdirSync(fileOf(`runs-${id}`));
    const timed = async (what: string, holds: () => boolean): Promise<number> => {
      const began = Date.now();
      await eventually(what, holds, PATIENCE_MS);
      return Date.now() - began;
    };
    const daemons = NODES.map((id) => cluster.start(id, [], { NODE_OPTIONS: `--import=${PROBE.href}` }));
    const peakMb = (id: number): number =>
      Math.round(
        Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${daemons[id - 1]!.child.pid}/status`, 'utf8'))![1]) / 1024,
      );
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    const before = daemons.map(({ log }) => log.all.length);

    const startMs = await timed('the starts', () => running(1).length === SERVICES * RESOURCES);
    const ownerMb = peakMb(1);
    await daemons[0]!.kill();
    const failoverMs = await timed('the failover', () => running(2).length + running(3).length >= SERVICES * RESOURCES);
    expect(new Set([...running(2), ...running(3)]).size).to.equal(SERVICES * RESOURCES);
    expect(running(1)).to.deep.equal([]);

    const logs = daemons.map(({ log }, at) => log.since(before[at]!));
    const turns = [...logs.join('\n').matchAll(/^event loop turn: (\d+) ms/gm)].map(([, ms]) => Number(ms));
    const memoryMb = [ownerMb, peakMb(2), peakMb(3)];
    console.log(JSON.stringify({ startMs, failoverMs, memoryMb, longestStallMs: Math.max(0, ...turns) }));
    expect(Math.max(0, ...turns), 'the longest stall').to.be.below(MAX_STALL_MS);
    expect(Math.max(...memoryMb)).to.be.below(MAX_MEMORY_MB);
    expect(logs.map((log) => log.split('A new membership').length - 1)).to.deep.equal([0, 1, 1]);
  });
});
