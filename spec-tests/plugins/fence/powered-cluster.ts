import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { OverviewReply } from '../../../core/client/protocol/control.proto.js';
import { openFence } from '../../../plugins/fence/client.js';
import { openResourceManager } from '../../../plugins/rgmanager/client.js';
import { TestCluster, type TestDaemon } from '../../core/cli/processes.js';
import { eventually } from '../../support/wait.js';
import { writeClusterConf } from './daemons.js';

export const NODES = [1, 2, 3];
const WAIT_MS = 120_000;

/** A resource is a file, so it outlasts a daemon that hangs. A start creates its own before it looks, so of two, one sees both. */
const RESOURCE_AGENT = `node=$(echo \${CHORALE_SOCKET##*n} | cut -c1)
manager=\${2:-rm}
file=runs-$manager-$node
case $1 in
  meta-data) echo '<resource-agent name="work"><parameters/><actions>
    <action name="start" timeout="60"/><action name="stop" timeout="60"/><action name="monitor" timeout="60" interval="10"/>
    </actions></resource-agent>' ;;
  start) touch $file; set -- runs-$manager-*; test $# = 1 || echo "two copies: $*" >>events ;;
  stop) rm -f $file ;;
  monitor) test -e $file || exit 7 ;;
esac
`;

/** The switch takes a moment, so that a manager that does not wait for it starts a second copy. */
const FENCE_AGENT = `input=$(cat)
port=$(echo "$input" | sed -n 's/^port=//p')
case $(echo "$input" | sed -n 's/^action=//p') in
  metadata) echo '<resource-agent name="switch"><parameters><parameter name="port"/></parameters>
    <actions><action name="reboot"/><action name="status"/><action name="monitor"/></actions></resource-agent>' ;;
  reboot) echo "fenced n$port" >>events; sleep 2; xargs -r kill -KILL <pid-$port; rm -f runs-*-$port ;;
  status|monitor) ;;
  *) exit 1 ;;
esac
`;

/** Two or three real daemons on a power switch. AMF and the resource manager each run one resource, on node 1 or 2. */
export class PoweredCluster {
  private readonly daemons = new Map<number, TestDaemon>();

  private constructor(
    private readonly cluster: TestCluster,
    private readonly nodes: readonly number[],
  ) {}

  static async make(nodes = NODES): Promise<PoweredCluster> {
    const made = new PoweredCluster(await TestCluster.make({ nodes: nodes.length }), nodes);
    made.writeFiles();
    return made;
  }

  /** Each fencing, and each start beside another copy. */
  get events(): string[] {
    return readFileSync(this.file('events'), 'utf8').match(/.+/g) ?? [];
  }

  get logs(): string {
    return this.cluster.daemons.map(({ id, log }) => `n${id}:\n${log.all.slice(-40).join('\n')}`).join('\n');
  }

  /** @param program the daemon of a release, or undefined for today's */
  start(node: number, program?: string): TestDaemon {
    const daemon = this.cluster.start(node, [], {}, program);
    this.daemons.set(node, daemon);
    writeFileSync(this.file(`pid-${node}`), `${daemon.child.pid}`);
    daemon.child.once('close', () => writeFileSync(this.file(`pid-${node}`), ''));
    return daemon;
  }

  async stop(node: number): Promise<void> {
    const daemon = this.daemons.get(node)!;
    daemon.child.kill('SIGTERM');
    expect(await daemon.ended()).to.equal(0);
  }

  async hangUntilFenced(node: number): Promise<void> {
    const { child } = this.daemons.get(node)!;
    child.kill('SIGSTOP');
    await eventually(`the fencing of n${node}`, () => child.signalCode !== null, WAIT_MS);
  }

  async command(node: number, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.cluster.command(node, ...words);
    expect(code, stdout + stderr).to.equal(0);
    return stdout;
  }

  /** Waits until all members of the fence domain report these states, and are ready for work. */
  async agreesOn(stateOf: (node: number) => string): Promise<void> {
    const states = this.nodes.map(stateOf).join();
    for (const node of this.nodes.filter((each) => stateOf(each) === 'member')) {
      await this.daemons.get(node)!.synchronized();
      const options = { path: join(this.cluster.runDirectory, `choraled-n${node}.sock`) };
      await using fence = await openFence(options);
      await using manager = await openResourceManager(options);
      const agrees = async (): Promise<boolean> => {
        const { nodes, mayStartWork } = await fence.status();
        if (!mayStartWork || nodes.map(({ state }) => state).join() !== states) return false;
        return (await manager.status()).nodes[node - 1]?.state === 'ready';
      };
      await eventually(`n${node} to report ${states}`, agrees, WAIT_MS);
      // A node that has returned cannot take over until its disk has the other nodes' changes.
      const hasCaughtUp = async (): Promise<boolean> => {
        const { durable } = JSON.parse(await this.command(node, 'status', '--json')) as OverviewReply;
        return durable!.services.every(({ state }) => state === 'serving');
      };
      await eventually(`the durable services of n${node}`, hasCaughtUp, WAIT_MS);
    }
  }

  async runsOn(node: number): Promise<void> {
    const running = (): string[] => readdirSync(this.cluster.directory).filter((name) => name.startsWith('runs-'));
    await eventually(
      `the work on n${node}`,
      () => running().sort().join() === `runs-amf-${node},runs-rm-${node}`,
      WAIT_MS,
    );
  }

  close(): Promise<void> {
    return this.cluster.close();
  }

  private file(name: string): string {
    return join(this.cluster.directory, name);
  }

  private writeFiles(): void {
    const { cluster } = this;
    mkdirSync(this.file('resource.d/test'), { recursive: true });
    for (const [name, script] of Object.entries({ 'resource.d/test/work': RESOURCE_AGENT, switch: FENCE_AGENT }))
      writeFileSync(this.file(name), `#!/bin/sh\ncd ${cluster.directory} || exit 1\n${script}`, { mode: 0o755 });
    writeFileSync(this.file('events'), '');
    const command = (action: string): string => `${this.file('resource.d/test/work')} ${action} amf`;
    const work = { instantiate: command('start'), terminate: command('stop'), cleanup: command('stop') };
    const applications = { shop: { nodes: ['n1', 'n2'], components: { work } } };
    writeFileSync(this.file('amf.json'), JSON.stringify({ startupTimeout: WAIT_MS, applications }));
    writeClusterConf(cluster, {
      isPair: this.nodes.length === 2,
      node: (id) => `<fence><method name="power"><device name="pdu" port="${id}"/></method></fence>`,
      more: `<fence_daemon post_join_delay="30"/>
        <fencedevices><fencedevice name="pdu" agent="${this.file('switch')}"/></fencedevices>
        <service name="chorale/amf"/>
        <service name="chorale/rgmanager" run_dir="RUN_DIR"/>
        <rm ocf_root="${cluster.directory}">
          <failoverdomains><failoverdomain name="pair" restricted="1">
            <failoverdomainnode name="n1"/><failoverdomainnode name="n2"/>
          </failoverdomain></failoverdomains>
          <service name="web" domain="pair" autostart="0"><ocf name="web" agent="ocf:test:work"/></service>
        </rm>`,
    });
    for (const id of this.nodes) {
      const text = readFileSync(cluster.configFile(id), 'utf8').replace(/flight_recorder="[^"]*"/, 'rehearsal="no"');
      writeFileSync(cluster.configFile(id), text.replace('RUN_DIR', this.file(`cman-${id}`)));
    }
  }
}
