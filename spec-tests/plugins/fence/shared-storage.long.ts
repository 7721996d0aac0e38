// @needs root qemu-system-x86_64 busybox cpio
// @cpus 1
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import { START_LVMLOCKD, startDlm } from './shared-storage/dlm.js';
import { Machines, corosyncConf, terminate } from './shared-storage/machines.js';

const BOTH = [1, 2];
/** n1 alone is quorate, so the nodes do not race to fence each other. */
const VOTES = [2, 1];
const FENCING = `device {\nname: switch\nagent: fence_lab\nvouched: yes\n}
${BOTH.map((id) => `node {\nname: n${id}\nmethod {\ndevice {\nname: switch\nplug: ${id}\n}\n}\n}`).join('\n')}`;
const MOUNT = 'vgchange --lockstart vg; lvchange -asy vg/fs; mkdir /mnt/fs; mount -t gfs2 /dev/vg/fs /mnt/fs';
/** Takes an LVM lock and a file lock, and keeps them. */
const HOLD_LOCKS = `lvchange -aey vg/one
  flock /mnt/fs/lock sh -c 'touch /run/held; exec sleep 9999' > /dev/null 2>&1 &
  until [ -e /run/held ]; do sleep 1; done`;
const TAKE_LOCKS = 'flock -o /mnt/fs/lock lvchange -aey vg/one';

// Each test continues with the cluster that the previous one has left.
describe("Debian's dlm_controld, lvmlockd and GFS2, with the fence service", function () {
  this.bail(true);
  let machines: Machines;
  const count = (log: string, pattern: RegExp): number =>
    machines.read(log).match(new RegExp(pattern, 'g'))?.length ?? 0;
  const agentResults = (): string[] => machines.read('n1.dlm').match(/(?<=fence result 2 pid \d+ result )\S+/g) ?? [];
  const start = async (id: number): Promise<void> => {
    await machines.startChorale(id, 'corosync.conf');
    await startDlm(machines, id);
    await machines.on(id, START_LVMLOCKD);
  };
  const bringBack = async (): Promise<void> => {
    await machines.switchOn(2);
    await start(2);
    await machines.on(2, MOUNT);
  };
  const expectFencings = async (times: number): Promise<void> => {
    await machines.until("dlm_chorale's end", () => agentResults().length >= times);
    expect(agentResults()).to.deep.equal(Array(times).fill('0'));
    expect(machines.switchings).to.deep.equal(Array(times).fill('n1 has switched n2 off'));
  };

  before(async () => {
    machines = new Machines(BOTH);
    await machines.up();
    machines.write('corosync.conf', corosyncConf(VOTES, FENCING));
  });

  after(() => machines.down());

  it('fences a node that is absent at the start once, for the service and for the DLM', async () => {
    await start(1);
    await machines.on(
      1,
      `vgcreate --shared vg /dev/vda
      lvcreate -an -L 32M -n one vg
      lvcreate -asy -L 256M -n fs vg
      mkfs.gfs2 -q -O -p lock_dlm -t san:fs -j 2 -J 8 /dev/vg/fs
      ${MOUNT}`,
    );
    await expectFencings(1);
  });

  it('shares a file system, and refuses one node the locks of the other', async () => {
    await bringBack();
    await machines.on(2, `echo hello > /mnt/fs/greeting\n${HOLD_LOCKS}`);
    expect(await machines.on(1, 'cat /mnt/fs/greeting')).to.equal('hello\n');
    expect((await machines.attempt(1, 'lvchange -aey vg/one')).output).to.contain('LV locked by other host');
    expect((await machines.attempt(1, 'flock -n /mnt/fs/lock true')).code).to.equal(1);
  });

  it('keeps the locks of a node that is cut off while fencing fails, and recovers them after one fencing', async () => {
    await machines.on(2, 'echo journalled | dd of=/mnt/fs/last conv=fsync status=none');
    const recoveries = (): number => count('n1.console', /jid=1: Looking at journal/);
    const before = recoveries();
    machines.write('switch.broken', '');
    await machines.control('unplug', '2');
    await machines.on(1, `(${TAKE_LOCKS} && echo taken) > /mnt/share/taken 2>&1 &`);
    await machines.until('the agent waits', () =>
      /dlm_chorale.* waiting until n2 is fenced/.test(machines.read('n1.syslog')),
    );
    const failed = count('switch.broken', /off/);
    await machines.until('more failed attempts', () => count('switch.broken', /off/) >= failed + 3);
    expect(await machines.on(1, 'dlm_tool ls')).to.contain('wait fencing');
    expect([machines.isOn(2), machines.read('taken'), recoveries()]).to.deep.equal([true, '', before]);

    rmSync(machines.shared('switch.broken'));
    await machines.until('the locks', () => machines.read('taken') !== '');
    expect([machines.isOn(2), machines.read('taken'), recoveries()]).to.deep.equal([false, 'taken\n', before + 1]);
    expect(await machines.on(1, 'cat /mnt/fs/last; lvchange -an vg/one')).to.equal('journalled\n');
    await expectFencings(2);
    await machines.control('plug', '2');
  });

  it('fences a node once whose dlm_controld has died', async () => {
    await bringBack();
    await machines.on(2, `${HOLD_LOCKS}\n(sleep 2; kill -KILL $(cat /run/dlm.pid)) > /dev/null 2>&1 &`);
    await machines.on(1, TAKE_LOCKS);
    expect(machines.isOn(2)).to.equal(false);
    await expectFencings(3);
  });

  it('does not fence a node that stops in order', async () => {
    await bringBack();
    const rings = count('n1.chorale', /Members\[1\]: 1/);
    await machines.on(
      2,
      `umount /mnt/fs; vgchange -an vg; vgchange --lockstop vg; lvmlockctl --stop-lockspaces --wait 1
      while [ -n "$(ls /sys/kernel/dlm)" ]; do sleep 1; done
      ${terminate('/run/dlm.pid')}
      ${terminate('/run/chorale.pid')}`,
    );
    await machines.until('a ring without n2', () => count('n1.chorale', /Members\[1\]: 1/) > rings);
    await machines.on(1, 'echo alone > /mnt/fs/greeting; lvcreate -an -L 8M -n two vg');
    expect((await machines.fenceStatus(1)).nodes[1]!.state).to.equal('outside');
    expect(await machines.on(1, 'dlm_tool status')).to.not.match(/^fence 2/m);
    await expectFencings(3);
  });
});
