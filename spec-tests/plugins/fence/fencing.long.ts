// @needs root fence_ifmib snmpd snmpget
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { freePort } from '../../../core/platform/free-port.js';
import { Lines } from '../../core/cli/lines.js';
import { CHORALED, TestCluster, run } from '../../core/cli/processes.js';
import { writeClusterConf } from '../fence/daemons.js';

const IDS = [1, 2, 3];
const COMMUNITY = 'switch-secret';
const [ON, OFF] = [1, 2];
const ethernetState = (id: number): string => `.1.3.6.1.2.1.2.2.1.7.${9000 + id}`;
/** The state of the port fc1/ID. */
const fibreState = (id: number): string => `.1.3.6.1.2.1.75.1.2.2.1.1.22.${id - 1}`;

/** A switch with an Ethernet and a Fibre Channel port for each node, all disabled. */
function switchConfiguration(): string {
  const port = (index: number, name: string, alias: string, state: string): string[] => [
    `override .1.3.6.1.2.1.2.2.1.2.${index} octet_str ${name}`,
    `override .1.3.6.1.2.1.31.1.1.1.18.${index} octet_str ${alias}`,
    `override -rw ${state} integer ${OFF}`,
  ];
  const ports = IDS.flatMap((id) => [
    ...port(9000 + id, `ge${id}`, `lan-n${id}`, ethernetState(id)),
    ...port(9100 + id, `fc1/${id}`, `san-n${id}`, fibreState(id)),
  ]);
  return [`rwcommunity ${COMMUNITY} 127.0.0.1`, ...ports, ''].join('\n');
}

describe('fencing with real agents and daemons', () => {
  let cluster: TestCluster;
  let snmpd: ChildProcess | undefined;
  beforeEach(async () => (cluster = await TestCluster.make({ nodes: 3 })));
  afterEach(async () => {
    if (snmpd?.kill('SIGKILL')) await once(snmpd, 'close');
    snmpd = undefined;
    await cluster.close();
  });

  it('lists, unfences and fences with fence_ifmib and fence_cisco_mds', async () => {
    const port = await freePort(['127.0.0.1']);
    const file = join(cluster.directory, 'snmpd.conf');
    writeFileSync(file, switchConfiguration());
    const env = { ...process.env, MIBS: '', SNMP_PERSISTENT_DIR: join(cluster.directory, 'snmp') };
    // With only these modules, snmpd knows none of this machine's interfaces.
    const options = ['-f', '-Lo', '-C', '-c', file, '-I', 'override,vacm_conf', `udp:127.0.0.1:${port}`];
    snmpd = spawn('/usr/sbin/snmpd', options, { env, stdio: ['ignore', 'pipe', 'ignore'] });
    await new Lines(snmpd.stdout!).find(/NET-SNMP version/);
    const statesOf = async (id: number): Promise<number[]> => {
      const query = ['-v2c', '-c', COMMUNITY, '-Oqv', `127.0.0.1:${port}`, ethernetState(id), fibreState(id)];
      return (await promisify(execFile)('snmpget', query, { env })).stdout.trim().split('\n').map(Number);
    };
    const uses = (id: number, action: string): string =>
      `<device name="lan" port="ge${id}" ${action}/><device name="san" port="fc1/${id}" ${action}/>`;
    const access = `ipaddr="127.0.0.1" ipport="${port}" community="${COMMUNITY}" snmp_version="2c" power_wait="0"`;
    writeClusterConf(cluster, {
      node: (id) =>
        `<fence><method name="fabric">${uses(id, '')}</method></fence><unfence>${uses(id, 'action="on"')}</unfence>`,
      more: `<fence_daemon post_join_delay="120"/><fencedevices>
        <fencedevice name="lan" agent="fence_ifmib" ${access}/>
        <fencedevice name="san" agent="fence_cisco_mds" ${access}/></fencedevices>`,
    });
    const checked = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
    expect(checked.code, checked.stderr).to.equal(0);
    expect(checked.stdout + checked.stderr).to.not.contain('service fence');

    const daemons = await cluster.formed();
    for (const { id, log } of daemons) {
      await log.find(/unfence n\d success/);
      expect(await statesOf(id)).to.deep.equal([ON, ON]);
    }
    const listed = await cluster.command(1, 'fence', 'list');
    expect(listed.stdout, listed.stderr)
      .to.match(/lan +ge2 +lan-n2/)
      .and.match(/san +fc1\/3 +san-n3/);
    const tested = await cluster.command(2, 'fence', 'check');
    expect(tested.code, tested.stdout).to.equal(0);

    await daemons[2]!.kill();
    await daemons[0]!.log.find(/\] fence n3 success/);
    expect(await statesOf(3)).to.deep.equal([OFF, OFF]);
    expect(await statesOf(2)).to.deep.equal([ON, ON]);
    await cluster.start(3).log.find(/unfence n3 success/);
    expect(await statesOf(3)).to.deep.equal([ON, ON]);
  });

  for (const [agent, parameters, expected] of [
    ['fence_apc_snmp', 'ip="127.0.0.1" blade="ID"', 'You have to enter plug number'],
    ['fence_ipmilan', 'username="u"', 'You have to enter fence address'],
    ['fence_virsh', `ip="127.0.0.1" username="u" plug="ID" pasword="${COMMUNITY}"`, 'You have to enter password'],
    ['fence_mpath', 'devices="/dev/null"', 'You have to enter plug number'],
    ['fence_ipmilan', 'ip="127.0.0.1"', 'n1 and n2 and n3 have the same plug'],
    ['fence_ipmilan', 'ip="127.0.0.ID"', undefined],
    ['fence_scsi', 'devices="/dev/null"', undefined],
    ['fence_kdump', '', undefined],
  ] as const) {
    it(`choraled -t ${expected === undefined ? 'accepts' : 'objects to'} ${agent} with ${parameters || 'no parameter'}`, async () => {
      writeClusterConf(cluster, {
        node: (id) =>
          `<fence><method name="m"><device name="d" ${parameters.replace('ID', `${id}`)}/></method></fence>`,
        more: `<fencedevices><fencedevice name="d" agent="${agent}"/></fencedevices>`,
      });
      const { code, stdout, stderr } = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
      expect(code, stderr).to.equal(expected?.startsWith('You') ? 8 : 0);
      if (expected === undefined) expect(stdout + stderr).to.not.contain('same plug');
      else
        expect(stdout + stderr)
          .to.contain(expected)
          .and.not.contain(COMMUNITY);
    });
  }

  it('starts the agent within 0.2 s of a killed daemon @alone', async () => {
    const agent = join(cluster.directory, 'agent');
    writeFileSync(agent, `#!/bin/sh\ndate +%s%3N >${agent}.started\n`, { mode: 0o755 });
    writeClusterConf(cluster, {
      node: () => '<fence><method name="power"><device name="pdu"/></method></fence>',
      more: `<fence_daemon clean_start="1" monitor_interval="0"/>
        <fencedevices><fencedevice name="pdu" agent="${agent}"/></fencedevices>`,
      // Otherwise each ring thread competes with the compiler threads of three daemons that have just started.
      isRealTime: true,
    });
    const daemons = await cluster.formed();
    const times: number[] = [];
    // The first victim is the master, and falls when all daemons have just started. The second falls when the master has.
    for (const id of [1, 3, 1]) {
      const { log } = daemons[1]!;
      const seen = log.all.length;
      const killedMs = Date.now();
      await daemons[id - 1]!.kill();
      await log.find(/fence n\d success/, seen);
      times.push(Number(readFileSync(`${agent}.started`, 'utf8')) - killedMs);
      daemons[id - 1] = cluster.start(id);
      await daemons[id - 1]!.isWith(cluster, IDS);
    }
    console.log(`from SIGKILL to the agent's start: ${times.join(', ')} ms`);
    for (const time of times) expect(time).to.be.within(0, 200);
  });
});
