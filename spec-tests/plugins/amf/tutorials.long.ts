// @needs root /usr/lib/ocf/resource.d/heartbeat/IPaddr2 apache2 nginx psql mariadbd redis-server tgtd haproxy named host slapd ldapsearch rsync memcached wget
import { expect } from 'chai';
import { needsLab } from '../../system/interop/lab.js';
import { eventually } from '../../support/wait.js';
import { Hosts } from './tutorials/hosts.js';
import { STACKS, VIP } from './tutorials/stacks.js';

const NODES = [1, 2];
const CLIENT = 3;
const SETTINGS = [
  'system.sched_rr=no',
  'system.busy_poll=0',
  'totem.host_timeout=8000',
  'totem.token=10000',
  'logging.to_syslog=no',
];

describe("amf add with Debian's agents and programs", function () {
  this.timeout(600_000);
  needsLab(this);
  const hosts = new Hosts();
  const amf = (line: string): Promise<string> =>
    hosts.exec(2, `chorale amf ${line.replaceAll('@', 'ocf:heartbeat:').replaceAll('\n', ' ')}`);
  const refusal = (line: string): Promise<string> => amf(`${line} && exit 1 || true`);
  const succeeds = (host: number, script: string): Promise<boolean> =>
    hosts.exec(host, script).then(
      () => true,
      () => false,
    );
  const nodesWith = async (script: string): Promise<number[]> =>
    (await Promise.all(NODES.map(async (node) => ((await succeeds(node, script)) ? [node] : [])))).flat();

  before(async () => {
    await hosts.start(CLIENT);
    const output = await hosts.exec(1, `chorale init shop --link 10.77.0.1 --set ${SETTINGS.join(' --set ')}`);
    await hosts.exec(2, /chorale join .*/.exec(output)![0]);
  });
  after(() => hosts.close());

  it("leaves a host's own address and files alone, before and after AMF is loaded", async () => {
    await hosts.exec(
      2,
      `
      mount -t tmpfs own /usr/lib/ocf/resource.d/pacemaker; cd /usr/lib/ocf/resource.d/pacemaker
      printf '#!/bin/sh\\n[ $1 = meta-data ] && exec /usr/lib/ocf/resource.d/heartbeat/Dummy $1; touch /mnt/edited; exit 0' >Edits; chmod +x Edits`,
    );
    for (const option of ['--dry-run', '', '--dry-run']) {
      expect(await refusal(`add own @IPaddr2 ip=10.77.0.2 cidr_netmask=24 ${option}`)).to.match(
        /(n2|this node): IPaddr2 is active there already/,
      );
      expect(await refusal('add own ocf:pacemaker:Edits --nodes n2 --dry-run')).to.include('Edits is active there');
    }
    await hosts.exec(2, '[ ! -e /mnt/edited ]; ip address | grep 10.77.0.2/');
  });

  it('rolls back a route whose start and stop fail', async () => {
    const output = await refusal('add uplink @Route destination=10.79.0.0/24 device=eth0 table=isp2');
    expect(output).to.match(
      /Failed to add network route.*\nThe change is rolled back. uplink has stopped, and is removed/,
    );
  });

  it('places applications everywhere and apart', async () => {
    expect(await amf('add all @Dummy --everywhere')).to.include('all runs on n1, n2.');
    expect(await amf('set all fake=1 op monitor interval=1min')).to.include('monitorInterval: 10 s -> 60 s');
    expect(await nodesWith('ls /run/resource-agents/Dummy-all-Dummy.state')).to.deep.equal(NODES);
    expect(await amf('add one @Dummy')).to.include('one runs on n1.');
    expect(await amf('add two @Dummy --apart-from one')).to.include('two runs on n2.');
    expect(await refusal('move two n1')).to.include('kept apart');
    expect(await amf('move one n2')).to.include('one runs on n2.');
    await eventually('the exchange', () => succeeds(1, 'ls /run/resource-agents/Dummy-two-Dummy.state'));
    expect(await refusal('remove one')).to.include('--force');
    for (const name of ['one', 'two', 'all']) await amf(`remove ${name} --force`);
  });

  for (const { name, prepareOnce = '', prepare = '', line, write = '', client, present, fault } of STACKS) {
    it(`adds, moves, breaks and removes ${name}`, async () => {
      const serves = (): Promise<unknown> =>
        eventually(`an answer to ${client}`, () => succeeds(CLIENT, client), 30_000);
      await hosts.exec(1, prepareOnce);
      for (const node of NODES) await hosts.exec(node, prepare);
      expect(await amf(`add ${name} ${line}`)).to.include(`${name} runs on n1.`);
      try {
        await hosts.exec(CLIENT, write);
        await serves();
        expect(await nodesWith(present)).to.deep.equal([1]);
        await amf(`move ${name}`);
        await serves();
        expect(await nodesWith(present)).to.deep.equal([2]);
        await hosts.exec(2, fault);
        // rsyncd does not start beside its stale pid file, and has to move.
        await eventually(
          'the recovery',
          async () => (await nodesWith(present)).length === 1 && succeeds(CLIENT, client),
          90_000,
        );
      } finally {
        await amf(`remove ${name} --force`);
      }
      expect([await nodesWith(present), await nodesWith(`ip address | grep ${VIP}`)]).to.deep.equal([[], []]);
    });
  }
});
