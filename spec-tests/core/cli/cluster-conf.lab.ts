import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { TestCluster } from './processes.js';

describe('choraled with a cluster.conf', () => {
  let cluster: TestCluster;
  before(async () => (cluster = await TestCluster.make({ nodes: 2 })));
  after(() => cluster.close());

  const write = (id: number, port: string, version: number, token: number): void => {
    const directory = `${cluster.directory}/cman-${id}`;
    mkdirSync(directory, { recursive: true });
    writeFileSync(
      cluster.configFile(id),
      `<?xml version="1.0"?>
<cluster name="shop" config_version="${version}">
  <cman two_node="1" expected_votes="1" transport="udpu" port="${port}"/>
  <totem token="${token}"/>
  <clusternodes>
    <clusternode name="n1" ring0_addr="127.0.0.1" nodeid="1"/>
    <clusternode name="n2" ring0_addr="127.0.0.2" nodeid="2"/>
  </clusternodes>
  <rm><service name="web"/></rm>
  <logging to_stderr="yes" to_syslog="no" to_logfile="no" timestamp="off"/>
  <service name="chorale/cman" run_dir="${directory}"/>
  <system state_dir="${cluster.stateDirectory(id)}" sched_rr="no"
    flight_recorder="${cluster.directory}/flight-${id}"/>
</cluster>
`,
    );
  };

  it('runs a cluster that cman ran, and reloads what is newer', async () => {
    const [, port] = /mcastport: (\d+)/.exec(readFileSync(cluster.configFile(1), 'utf8'))!;
    for (const id of [1, 2]) write(id, port!, 4, 10000);
    const daemons = await cluster.formed();
    const valueOf = async (key: string): Promise<string> => (await cluster.command(1, 'cmap', 'get', key)).stdout;
    expect(await valueOf('cluster.document')).to.contain('["rm",{},[["service",{"name":"web"},[]]]]');
    expect((await cluster.command(1, 'quorum', 'status')).stdout).to.match(/quorate/i);

    const same = await cluster.command(1, 'reload');
    expect(same.code).to.not.equal(0);
    expect(same.stderr).to.contain('config_version: "4": has to be larger than that of the running configuration, 4');
    write(1, port!, 5, 12000);
    const early = await cluster.command(1, 'cman', 'reload');
    expect(early.code).to.not.equal(0);
    expect(early.stderr).to.match(/node 2 \(\S+\): it has version 4: copy the new file there, and try again/);
    expect(await valueOf('runtime.config.totem.token')).to.contain('10000');
    write(2, port!, 5, 12000);
    const newer = await cluster.command(1, 'reload');
    expect(newer.code, newer.stderr).to.equal(0);
    expect(await valueOf('runtime.config.totem.token')).to.contain('12000');
    for (const id of [1, 2]) {
      expect((await cluster.command(id, 'cman', 'version')).stdout).to.equal('6.2.0 config 5\n');
    }

    expect((await cluster.command(1, 'leave')).code).to.equal(0);
    await daemons[0]!.ended();
    const replayed = await cluster.command(1, 'replay', '--plugins', `${cluster.directory}/flight-1`);
    expect(replayed.code, replayed.stderr).to.equal(0);
  });
});
