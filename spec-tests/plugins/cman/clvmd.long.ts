// @needs root qemu-system-x86_64 busybox cpio $CLVMD_SBIN
// @cpus 1
import { expect } from 'chai';
import { START_LVMLOCKD, WITHOUT_UDEV, startDlm } from '../fence/shared-storage/dlm.js';
import { Machines, terminate } from '../fence/shared-storage/machines.js';

/** The folder with `lvm` and `clvmd` of LVM2 2.02, which no current distribution ships. */
const OLD_LVM = process.env['CLVMD_SBIN'];
/** clvmd finds the active volumes with LVM_BINARY, which defaults to the system's `lvm`. */
const OLD = `PATH='${OLD_LVM}':$PATH LVM_BINARY='${OLD_LVM}/lvm'`;

const BOTH = [1, 2];
const node = (id: number): string => `<clusternode name="n${id}" nodeid="${id}" votes="${id === 1 ? 2 : 1}">
  <fence><method name="power"><device name="switch" plug="${id}"/></method></fence></clusternode>`;
const CLUSTER_CONF = `<cluster name="san" config_version="1">
  <cman transport="udpu"/>
  <totem token="20000" host_timeout="0"/>
  <clusternodes>${BOTH.map(node).join('\n')}</clusternodes>
  <fence_daemon post_join_delay="600"/>
  <fencedevices><fencedevice name="switch" agent="fence_lab" vouched="yes"/></fencedevices>
  <logging to_stderr="yes" to_syslog="no" timestamp="on"/>
  <service name="chorale/fence" ver="0"/>
  <system sched_rr="no" rehearsal="no"/>
</cluster>
`;
const STOP_CLVMD = terminate('/run/clvmd.pid');
const MOUNT = 'mkdir -p /mnt/fs; mount -t gfs2 /dev/mapper/vg-fs /mnt/fs';

// Each test continues with the cluster that the previous one has left.
if (OLD_LVM !== undefined)
  describe("clvmd on the kernel's DLM", function () {
    this.bail(true);
    let machines: Machines;
    const on = (id: number, script: string): Promise<string> => machines.on(id, `${OLD}\n${script}`);
    const refusal = async (id: number, script: string): Promise<string> => {
      const { code, output } = await machines.attempt(id, `${OLD}\n${script}`);
      expect(code, output).to.equal(5);
      return output;
    };
    const startClvmd = (id: number, options: string): Promise<void> =>
      machines.launch(
        id,
        `printf '%s\\n' 'global { locking_type = 3 fallback_to_local_locking = 0 use_lvmetad = 0 }' '${WITHOUT_UDEV}' > /etc/lvm/lvm.conf
        ${OLD} clvmd -f -d1 -t 300 ${options} >> /mnt/share/n${id}.clvmd 2>&1 &`,
        `n${id}.clvmd`,
        /clvmd ready for work/,
      );
    const startNode = async (id: number): Promise<void> => {
      await machines.startChorale(id, 'cluster.conf');
      await startDlm(machines, id);
    };
    const megabytes = async (id: number, volume: string): Promise<number> =>
      Number(await on(id, `blockdev --getsize64 /dev/mapper/vg-${volume}`)) / 2 ** 20;

    const itManagesVolumes = (name: string): void => {
      it(`-I ${name}: creates, extends and removes a volume on both nodes, and keeps an exclusive one on one`, async () => {
        await on(1, 'lvcreate -L 8M -n both vg');
        expect(await megabytes(2, 'both')).to.equal(8);
        await on(2, 'lvextend -L 16M vg/both; clvmd -R');
        expect(await megabytes(1, 'both')).to.equal(16);
        await on(2, 'lvremove -f vg/both; lvchange -aey vg/one');
        expect(await on(1, 'dmsetup ls')).to.not.match(/vg-both|vg-one/);
        expect(await refusal(1, 'lvchange -aey vg/one')).to.contain('Volume is busy on another node');
      });

      it(`-I ${name}: gives a failed node's volume to the other after one fencing, and takes the node back`, async () => {
        const before = machines.switchings.length;
        await machines.control('unplug', '2');
        await machines.until(
          'the volume',
          async () => (await machines.attempt(1, `${OLD} lvchange -aey vg/one`)).code === 0,
        );
        expect(machines.isOn(2)).to.equal(false);
        await on(1, 'lvchange -an vg/one');
        await machines.control('plug', '2');
        await machines.switchOn(2);
        await startNode(2);
        await startClvmd(2, `-I ${name}`);
        await on(2, `lvchange -aly vg/fs; ${MOUNT}`);
        expect(machines.switchings.slice(before)).to.deep.equal(['n1 has switched n2 off']);
      });
    };

    before(async () => {
      machines = new Machines(BOTH);
      await machines.up();
      machines.write('cluster.conf', CLUSTER_CONF);
      await Promise.all(BOTH.map((id) => machines.startChorale(id, 'cluster.conf')));
      await Promise.all(BOTH.map((id) => startDlm(machines, id)));
    });

    after(() => machines.down());

    it('-I cman: changes no volume group until clvmd runs on every member', async () => {
      await startClvmd(1, '-I cman');
      expect(await refusal(1, 'vgcreate -cy vg /dev/vda')).to.contain('clvmd not running on node n2');
      await startClvmd(2, '-I cman');
      await on(1, 'vgcreate -cy vg /dev/vda; lvcreate -L 256M -n fs vg; lvcreate -an -Zn -L 8M -n one vg');
      await on(1, 'mkfs.gfs2 -q -O -p lock_dlm -t san:fs -j 2 -J 8 /dev/mapper/vg-fs');
      await machines.onAll(MOUNT);
    });

    itManagesVolumes('cman');

    it('switches to -I corosync under a mounted file system, and keeps an exclusive lock with -E', async () => {
      await on(2, 'lvchange -aey vg/one');
      const uuid = (await on(2, 'dmsetup info -c --noheadings -o uuid vg-one')).trim().slice('LVM-'.length);
      await machines.onAll(STOP_CLVMD);
      await on(1, 'echo kept > /mnt/fs/file');
      await startClvmd(2, `-I corosync -E ${uuid}`);
      await startClvmd(1, '-I corosync');
      expect(await refusal(1, 'lvchange -aey vg/one')).to.contain('Volume is busy on another node');
      expect(await on(2, 'lvchange -an vg/one; cat /mnt/fs/file')).to.equal('kept\n');
    });

    itManagesVolumes('corosync');

    it('switches back one node at a time, and the nodes do not see each other meanwhile', async () => {
      await on(1, STOP_CLVMD);
      await startClvmd(1, '-I cman');
      expect(await refusal(1, 'lvextend -L 260M vg/fs')).to.contain('clvmd not running on node n2');
      // This is why the manual forbids changes while the interfaces differ.
      await on(2, 'lvextend -L 260M vg/fs');
      expect([await megabytes(1, 'fs'), await megabytes(2, 'fs')]).to.deep.equal([256, 260]);
      await on(2, STOP_CLVMD);
      await startClvmd(2, '');
      expect(
        machines
          .read('n2.clvmd')
          .match(/Connected to \w+/g)!
          .at(-1),
      ).to.equal('Connected to CMAN');
      await on(2, 'lvextend -L 264M vg/fs');
      expect([await megabytes(1, 'fs'), await megabytes(2, 'fs')]).to.deep.equal([264, 264]);
    });

    it("moves the volume group to Debian's lvmlockd by the manual's steps", async () => {
      await machines.onAll('umount /mnt/fs');
      await on(1, 'vgchange -an vg');
      await machines.onAll(STOP_CLVMD);
      await machines.onAll(START_LVMLOCKD);
      await machines.on(1, 'vgchange -y --lock-type none --lockopt force vg; vgchange -y --lock-type dlm vg');
      await machines.onAll(`vgchange --lockstart vg; lvchange -asy vg/fs; ${MOUNT}`);
      expect(await machines.on(2, 'lvchange -aey vg/one; cat /mnt/fs/file')).to.equal('kept\n');
      expect((await machines.attempt(1, 'lvchange -aey vg/one')).output).to.contain('LV locked by other host');
      expect(machines.switchings).to.have.length(2);
    });
  });
