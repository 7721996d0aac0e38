import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { TestCluster } from '../../core/cli/processes.js';
import { eventually } from '../../support/wait.js';
import { ACTION, replies, request } from './tool-messages.js';

const FREEZE = 23;
const UNFREEZE = 24;

describe('chorale rgmanager on a real daemon', () => {
  let cluster: TestCluster;
  const fileOf = (name: string): string => join(cluster.directory, name);
  beforeEach(async () => void (cluster = await TestCluster.make()));
  afterEach(() => cluster.close());

  it('controls, explains and previews, and waits for a slow stop before cman leaves', async () => {
    const [, port] = /port: (\d{4,})/.exec(readFileSync(cluster.configFile(1), 'utf8'))!;
    const script = `#!/bin/sh
cd ${cluster.directory}
case $1 in start) touch running ;; status) [ -e running ] || exit 3 ;; stop) [ ! -e slow ] || sleep 5.5; rm -f running ;; esac`;
    writeFileSync(fileOf('script'), script, { mode: 0o755 });
    const text = `<cluster name="shop" config_version="1"><cman transport="udpu" port="${port}"/>
      <clusternodes><clusternode name="n1" ring0_addr="127.0.0.1" nodeid="1"/></clusternodes>
      <logging to_stderr="yes" to_syslog="no" to_logfile="no">
        <logging_daemon name="rgmanager" to_logfile="yes" logfile="${fileOf('rgmanager.log')}"/>
      </logging>
      <service name="chorale/cman" run_dir="${cluster.directory}"/>
      <service name="chorale/rgmanager" run_dir="${cluster.directory}"/>
      <system state_dir="${cluster.stateDirectory(1)}" sched_rr="no"/>
      <rm fencing="no"><service name="web"><script name="one" file="${fileOf('script')}"/></service></rm>
    </cluster>`;
    writeFileSync(cluster.configFile(1), text);
    const [daemon] = await cluster.formed();
    const log = (): string => readFileSync(fileOf('rgmanager.log'), 'utf8');
    await eventually('the start', () => log().includes('service:web is started on n1'));
    const command = (...words: string[]) => cluster.command(1, 'rgmanager', ...words);
    const act = async (action: number): Promise<unknown> => {
      const socket = connect(fileOf('cluster/rgmanager.sk'));
      socket.write(request(ACTION, { action, service: 'service:web' }));
      const [bytes] = (await once(socket, 'data')) as [Buffer];
      socket.destroy();
      return replies(bytes);
    };

    expect(await act(FREEZE)).to.deep.equal([['service:web', 0, 1]]);
    const refused = await command('restart', 'web', '--json');
    expect([refused.code, JSON.parse(refused.stdout).code]).to.deep.equal([1, 'frozen']);
    await act(UNFREEZE);
    expect((await command('restart', 'web')).stderr).to.match(/is stopping on n1[^]*is started on n1/);
    expect((await command('explain', 'web')).stdout).to.match(/started on n1[^]*restarted by .* \(chorale rgmanager\)/);
    writeFileSync(fileOf('next'), text.replace('name="one"', 'name="two"'));
    expect((await command('preview', fileOf('next'))).stdout).to.contain('stop script:one\n  start script:two');

    writeFileSync(fileOf('slow'), '');
    expect((await cluster.command(1, 'cman', 'leave')).code).to.equal(0);
    expect(existsSync(fileOf('running'))).to.equal(false);
    expect(await daemon!.ended()).to.equal(0);
  });
});
