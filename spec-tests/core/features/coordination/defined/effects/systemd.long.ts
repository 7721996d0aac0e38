// @needs root systemd-nspawn corosync-qdevice corosync-qnetd
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Arbiter } from '../../../../../system/interop/arbiter.js';
import { needsLab } from '../../../../../system/interop/lab.js';
import { eventually } from '../../../../../support/wait.js';
import { OUTSIDE_HOST, Rack } from '../../../../../system/workloads/rack/rack.js';

const CHAINS = 4;
const WAIT_MS = 120_000;
/** Each mail starts the next one of its chain, so that some are under way at any time. */
const SOURCE = `import { appendFileSync } from 'node:fs';
  import { hostname } from 'node:os';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { defineService } from 'chorale/sdk';
  export default defineService({
    name: 'mail',
    changes: { send: ({ timers }, key, ms) => timers.start(key, 0, 'post', key, 0, ms) },
    effects: {
      post: {
        timeoutMs: 60_000,
        async run({ signal }, key, number, ms) {
          appendFileSync('/srv/sent', key + '/' + number + ' ' + hostname() + '\\n');
          await sleep(ms, undefined, { signal });
        },
        done: ({ timers }, _, key, number) => timers.start(key, 0, 'post', key, number + 1, 1500),
      },
    },
  });`;

describe('effects under the shipped unit, on two nodes with a quorum device', function () {
  this.timeout(600_000);
  needsLab(this);
  const witness = new Arbiter(OUTSIDE_HOST, 'ffsplit');
  let rack: Rack;
  let joinCommand: string;
  /** The mails before the present test. */
  let earlier = 0;

  const exec = (host: number, line: string): Promise<string> => rack.hosts.exec(host, line);
  const sent = (): string[] => readFileSync(join(rack.hosts.shared, 'sent'), 'utf8').split('\n').slice(0, -1);
  const hostOf = (line: string): number => Number(line.at(-1));
  const allVotes = () =>
    Promise.all(rack.ids.map((host) => rack.hosts.untilShown(host, 'chorale status', '3 of 3 votes', WAIT_MS)));

  /** Waits until each chain has gone on, and returns the mails that the present test has repeated. */
  async function repeated(): Promise<string[]> {
    const before = sent().length;
    await eventually('further mails', () => sent().length > before + 2 * CHAINS, WAIT_MS);
    const mails = sent().map((line) => line.split(' ')[0]!);
    return mails.filter((mail, at) => at >= earlier && mails.indexOf(mail) < at);
  }

  before(async () => {
    await (rack = new Rack([1, 2])).start('192.0.2.9');
    witness.start();
    writeFileSync(join(rack.hosts.shared, 'sent'), '');
    writeFileSync(join(rack.hosts.shared, 'mail.mjs'), SOURCE);
    // The timeouts are long, because a false alarm on a busy machine would repeat runs.
    const settings = '--set totem.host_timeout=8000 --set totem.token=8000 --set system.sched_rr=no';
    joinCommand = /chorale join .*/.exec(await exec(1, `chorale init shop --link 10.77.0.1 ${settings}`))![0];
    await exec(1, 'chorale service deploy /srv/mail.mjs');
    await exec(1, `for chain in $(seq ${CHAINS}); do chorale service call mail send "\\"$chain\\"" 1500; done`);
  });
  beforeEach(() => void (earlier = sent().length));
  after(async () => {
    await witness.close();
    await rack.close();
  });

  it('are not repeated when the second node joins', async () => {
    await exec(2, joinCommand);
    expect(await repeated()).to.deep.equal([]);
  });

  it('are not repeated when the device is added', async () => {
    const section = witness.section.join('\\n');
    await exec(1, `sed -i '/provider: corosync_votequorum/a ${section}' /etc/corosync/corosync.conf`);
    await exec(1, 'chorale config push');
    await rack.onAll('systemctl enable --now corosync-qdevice');
    await allVotes();
    expect(await repeated()).to.deep.equal([]);
  });

  for (const command of ['chorale node drain && systemctl restart choraled', 'systemctl restart choraled'])
    it(`are not repeated by "${command}" on each node`, async () => {
      for (const host of rack.ids) {
        await exec(host, command);
        await allVotes();
      }
      expect(await repeated()).to.deep.equal([]);
    });

  it("end before their node stops, also after the unit's TimeoutStopSec", async () => {
    const isLong = (line: string): boolean => line.startsWith('long/0 ');
    await exec(1, `chorale service call mail send '"long"' 25000`);
    await eventually('the long run', () => sent().some(isLong), WAIT_MS);
    const host = hostOf(sent().find(isLong)!);
    await exec(host, 'systemctl stop choraled');
    expect(await exec(host, 'systemctl show choraled -P Result')).to.equal('success\n');
    expect(await repeated()).to.deep.equal([]);
    await exec(host, 'systemctl start choraled');
    await allVotes();
  });

  it('are not repeated when both nodes stop at once', async () => {
    await rack.onAll('systemctl stop choraled');
    await rack.onAll('systemctl start choraled');
    await allVotes();
    expect(await repeated()).to.deep.equal([]);
  });

  it('are repeated at a kill only if they were under way', async () => {
    await exec(hostOf(sent().at(-1)!), 'systemctl kill --signal KILL choraled');
    expect(await repeated()).to.have.length.at.most(CHAINS + 1);
  });
});
