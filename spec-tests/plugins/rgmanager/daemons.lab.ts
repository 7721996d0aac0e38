import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from '../../core/cli/processes.js';
import { writeClusterConf } from '../fence/daemons.js';
import { eventually } from '../../support/wait.js';

describe('rgmanager on real daemons', () => {
  let cluster: TestCluster;
  const fileOf = (name: string): string => join(cluster.directory, name);
  const actions = (): string[] =>
    existsSync(fileOf('actions')) ? readFileSync(fileOf('actions'), 'utf8').trim().split('\n') : [];

  const configure = (version: number, more = ''): void => {
    writeClusterConf(cluster, {
      version,
      node: (id) => `<fence><method name="power"><device name="pdu" port="${id}"/></method></fence>`,
      more: `<fencedevices><fencedevice name="pdu" agent="${fileOf('fence')}"/></fencedevices>
        <service name="chorale/rgmanager" run_dir="RUN"/>
        <rm status_poll_interval="1">
          <service name="web"><script name="web" file="${fileOf('web')}"/>${more}</service>
        </rm>`,
    });
    for (const id of [1, 2, 3]) {
      const text = readFileSync(cluster.configFile(id), 'utf8');
      writeFileSync(cluster.configFile(id), text.replace('RUN', fileOf(`cman-${id}`)));
    }
  };

  beforeEach(async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] });
    const script = `#!/bin/sh
cd ${cluster.directory}
name=$(basename $0) node=\${CHORALE_SOCKET##*n}
node=$(echo $node | cut -c1)
case $1 in
  start) touch runs-$node-$name ;;
  stop) rm -f runs-$node-$name ;;
  *) test -e runs-$node-$name && exit 0; exit 3 ;;
esac
echo "$1 $name on $node" >>actions
`;
    for (const name of ['web', 'extra']) writeFileSync(fileOf(name), script, { mode: 0o755 });
    const fence = `#!/bin/sh
input=$(cat)
case $input in *action=reboot*) ;; *) exit ;; esac
node=$(echo "$input" | sed -n 's/^port=//p')
rm -f ${cluster.directory}/runs-$node-*
echo "fence $node" >>${cluster.directory}/actions
`;
    writeFileSync(fileOf('fence'), fence, { mode: 0o755 });
  });

  afterEach(() => cluster.close());

  it('runs, updates, hands over and fails over a service', async () => {
    const next = async (...expected: string[]): Promise<void> => {
      await eventually(expected.join(), () => actions().length >= expected.length);
      expect(actions()).to.deep.equal(expected);
      rmSync(fileOf('actions'));
    };
    configure(1);
    const daemons = await cluster.formed();
    await next('start web on 1');

    configure(2, '<unknown name="x"/>');
    const refused = await cluster.command(2, 'reload');
    expect(refused.stdout + refused.stderr).to.match(/<rm> is invalid: line \d+: /);
    configure(2, `<script name="extra" file="${fileOf('extra')}"/>`);
    expect((await cluster.command(2, 'reload')).code).to.equal(0);
    await next('start extra on 1');

    await daemons[0]!.kill();
    await next('fence 1', 'start web on 2', 'start extra on 2');
    await cluster.start(1).isWith(cluster, [1, 2, 3]);
    daemons[1]!.child.kill('SIGTERM');
    await next('stop extra on 2', 'stop web on 2', 'start web on 1', 'start extra on 1');
    expect(await daemons[1]!.ended()).to.equal(0);
  });
});
