import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { missingProgramsOf } from '../../../../plugins/rgmanager/cli/needed-programs.js';
import type { Service } from '../../../../plugins/rgmanager/configuration/types.js';
import { RealAgents } from './real-agents.js';

const METADATA = `<resource-agent name="any"><parameters><parameter name="name" primary="1"/><parameter name="mountpoint"/>
  <parameter name="path"/><parameter name="target"/>
  <parameter name="vg_name"/><parameter name="no_unmount"/><parameter name="server"/></parameters><longdesc>see clusvcadm </longdesc>
  <actions><action name="start"/><action name="stop" timeout="1"/><action name="status" interval="1h"/></actions></resource-agent>`;

describe("agents with the habits of rgmanager's own", () => {
  let directory: string;
  let real: RealAgents;

  /** `code` follows the actions, so it never runs. */
  function agent(type: string, { start = 0, stop = 0, status = 7 } = {}, code = ''): void {
    const actions = `start) exit ${start};; stop) exit ${stop};; status) exit ${status};; meta-data) echo '${METADATA}'; exit;;`;
    writeFileSync(join(directory, `${type}.sh`), `#!/bin/sh\ncase $1 in ${actions} *) exit 99;; esac\n${code}\n`, {
      mode: 0o755,
    });
  }

  async function serviceOf(children: string): Promise<Service> {
    return (await real.services(`<service name="s">${children}</service>`, `agent_directory="${directory}"`))[0]!;
  }

  /** Has the inspections read libvirt's and NFS's files in the test's directory. */
  function redirectInspections(): void {
    const edit = `sed 's,/run/libvirt/qemu,${directory},g; s,/var/lib/nfs,${directory},g; s,exportfs,false,'`;
    const wrapper = `[ "$4" != inspection ] || exec sh -c "$(printf %s "$3" | ${edit})" "$4" "$5"; exec "$@"`;
    real.runner.close();
    real = new RealAgents(['/bin/sh', '-c', wrapper, 'sh']);
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-agents-'));
    real = new RealAgents();
  });

  afterEach(() => {
    real.runner.close();
    rmSync(directory, { recursive: true });
  });

  it('report a stopped resource with 1, 3 or 7, and are named if they cannot tell', async () => {
    const presences: string[] = [];
    for (const status of [1, 3, 7, 150]) {
      agent('script', { status });
      presences.push(await real.probe(await serviceOf('<script name="a"/>')));
    }
    expect(presences).to.deep.equal(['dead', 'stopped', 'stopped', 'unclear']);
    expect(real.runner.probeFailureOf('service:s')).to.equal('script:a: script.sh status exited with code 150');
  });

  it("exit with 1 for every failure of a script, and only print the script's own code", async () => {
    agent('script');
    const service = await serviceOf('<script name="a"/>');
    const statusGives = (code: number): void =>
      writeFileSync(
        join(directory, 'script.sh'),
        `#!/bin/sh\n[ $1 != status ] || { echo "script:a: status of /a failed (returned ${code})"; exit 1; }\n`,
      );
    const results: string[] = [];
    for (const code of [255, 1, 3, 4, 127]) {
      statusGives(code);
      results.push(await real.probe(service));
    }
    expect(results).to.deep.equal(['dependent', 'dead', 'dead', 'dependent', 'dependent']);
    expect([await real.act('stop', service), await real.act('start', service)]).to.deep.equal(['ok', 'ok']);
    expect(await real.act('stop', service)).to.match(/cannot be verified.*returned 127/);
  });

  for (const type of ['script', 'netfs']) {
    it(`have the stop of a ${type} confirmed by its status`, async () => {
      agent(type, { status: 1 });
      const service = await serviceOf(`<${type} name="a"/>`);
      await real.probe(service);
      await real.act('start', service);
      agent(type, { status: 0 });
      expect(await real.act('stop', service)).to.contain('its check still finds it running');
      agent(type, { status: 1 });
      expect(await real.act('stop', service)).to.equal('ok');
    });
  }

  it('prove that a resource runs only after they have once denied it, except for a virtual machine', async () => {
    const presences: string[] = [];
    for (const [type, status] of [
      ['script', 0],
      ['script', 1],
      ['script', 0],
      ['vm', 0],
    ] as const) {
      agent(type, { status });
      presences.push(await real.probe(await serviceOf(`<${type} name="a"/>`)));
    }
    expect(presences).to.deep.equal(['unproven', 'dead', 'running', 'running']);
  });

  it('take a machine in an unknown state for stopped', async () => {
    redirectInspections();
    agent('vm', { status: 1 });
    const service = await serviceOf('<vm name="a"/>');
    expect([await real.probe(service), await real.act('stop', service)]).to.deep.equal(['dead', 'ok']);
    writeFileSync(join(directory, 'a.pid'), `${process.pid}`);
    expect(await real.probe(service)).to.equal('mixed');
    expect(await real.act('stop', service)).to.contain('has the machine a running');
  });

  it("find a machine that is not QEMU's", async () => {
    redirectInspections();
    agent('vm');
    const service = await serviceOf('<vm name="a"/>');
    await real.probe(service);
    agent('vm', { status: 0 });
    expect(await real.probe(service)).to.equal('running');
    expect(await real.act('stop', service)).to.contain('its check still finds it running');
  });

  it('report an export that they have removed', async () => {
    redirectInspections();
    agent('nfsclient');
    const service = await serviceOf('<nfsclient name="a" path="/exported" target="192.0.2.1"/>');
    await real.probe(service);
    agent('nfsclient', { status: 0 });
    writeFileSync(join(directory, 'etab'), '/exported\t192.0.2.10(rw)\n');
    expect([await real.probe(service), await real.act('stop', service)]).to.deep.equal(['running', 'ok']);
    writeFileSync(join(directory, 'etab'), '/exported\t192.0.2.1(rw)\n');
    expect(await real.act('stop', service)).to.contain('has /exported exported to 192.0.2.1');
  });

  it('start a database in their status if a crash has left its lock file', async () => {
    agent('orainstance');
    const service = await serviceOf('<orainstance name="a"/>');
    writeFileSync(join(directory, 'orainstance.sh'), '#!/bin/sh\n[ -f "${OCF_RESKEY_lockfile:-$0}" ] || exit 3\n');
    expect([await real.probe(service), await real.act('start', service)]).to.deep.equal(['stopped', 'ok']);
  });

  it('call init scripts and servers by their path', async () => {
    const programs = ['/etc/init.d/nfs', '/usr/sbin/tomcat6'];
    agent('web', {}, `${programs[0]} start; su -c "${programs[1]} start"`);
    const texts = missingProgramsOf((await serviceOf('<web name="a"/>')).root.children[0]!);
    expect(texts.map((text) => text.split(/[ ,]/)[2])).to.deep.equal(programs.filter((one) => !existsSync(one)));
  });

  it('claim a file system or volume group that the kernel lacks', async () => {
    for (const type of ['fs', 'lvm']) agent(type, { status: 0 });
    const absent = await serviceOf(`<lvm name="v" vg_name="chorale-absent"/><fs name="f" mountpoint="${directory}"/>`);
    expect(await real.probe(absent)).to.equal('dead');
    expect(await real.probe(await serviceOf('<fs name="f" mountpoint="/proc"/>'))).to.equal('running');
  });

  it('find an NFS server and shared mounts on a standby', async () => {
    for (const type of ['nfsexport', 'clusterfs', 'netfs']) agent(type, { status: 0 });
    agent('script');
    const children = '<nfsexport name="e"/><clusterfs name="c"/><netfs name="n" no_unmount="1"/><script name="a"/>';
    expect(await real.probe(await serviceOf(children))).to.equal('stopped');
  });

  it('fail to stop what was never started, which counts only after a start', async () => {
    agent('script', { start: 1, status: 0 });
    agent('apache', { stop: 2 });
    const service = await serviceOf('<script name="a"/><apache name="b"/>');
    expect([await real.probe(service), await real.act('stop', service)]).to.deep.equal(['mixed', 'ok']);
    expect(await real.act('start', service)).to.contain('script:a');
    expect(await real.act('stop', service)).to.equal('ok');
    agent('script', { status: 0 });
    await real.act('start', service);
    expect(await real.act('stop', service)).to.contain('apache.sh stop exited with code 2');
    await new Promise((resolve) => real.runner.probe(service, resolve, true));
    expect(await real.act('stop', service)).to.contain('apache.sh stop exited with code 2');
  });

  it('need programs and files that their metadata does not name', async () => {
    const library =
      'query()\n{\n\tvalue=$(ccs_tool query "$1")\n}\nfunction addresses\n{\n\tquery x\n}\nunused() {\n\tclustat\n}\n';
    writeFileSync(join(directory, 'library'), library);
    agent(
      'web',
      {},
      [
        `export PATH=${directory}  # fixed`,
        '. $(dirname $0)/library',
        '. $(dirname $0)/forgotten',
        '# Unlike cman_tool does',
        'SERVER=$OCF_RESKEY_server',
        'SERVER=/nowhere/sbin/one',
        'SERVER="/nowhere/sbin/other"',
        'addresses',
      ].join('\n'),
    );
    const missing = async (attributes = ''): Promise<string[]> =>
      missingProgramsOf((await serviceOf(`<web name="a" ${attributes}/>`)).root.children[0]!).map(
        (text) => text.split(',')[0]!,
      );
    expect(await missing()).to.deep.equal([
      `<web> needs ${directory}/forgotten`,
      '<web> needs ccs_tool',
      '<web> needs /nowhere/sbin/one or /nowhere/sbin/other',
    ]);
    for (const name of ['forgotten', 'ccs_tool']) writeFileSync(join(directory, name), '', { mode: 0o755 });
    expect(await missing('server="/bin/sh"')).to.deep.equal([]);
  });
});
