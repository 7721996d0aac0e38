// @needs root qemu-system-x86_64 busybox cpio
// @cpus 1
import { expect } from 'chai';
import { WITHOUT_UDEV } from '../fence/shared-storage/dlm.js';
import { Machines } from '../fence/shared-storage/machines.js';

const SERVERS = [1, 2];
const CLIENT = 3;
const ADDRESS = '10.79.0.100';
const MOUNTED = 'findmnt -n -o SOURCE /srv/data';

/** n1 alone is quorate. */
const node = (id: number): string => `<clusternode name="n${id}" nodeid="${id}" votes="${id === 1 ? 2 : 1}">
  <fence><method name="power"><device name="switch" plug="${id}"/></method></fence></clusternode>`;

/** Emulation is slow. */
const patient = (type: string): string =>
  `<${type}><action name="status" interval="${type === 'nfsclient' ? '1m' : '5m'}" timeout="10m"/></${type}>`;

const clusterConf = (inside: string, beside: string, options = ''): string => `<cluster name="san" config_version="1">
  <cman transport="udpu"/>
  <totem token="20000" host_timeout="0"/>
  <clusternodes>${SERVERS.map(node).join('\n')}</clusternodes>
  <fence_daemon post_join_delay="600"/>
  <fencedevices><fencedevice name="switch" agent="fence_lab" vouched="yes"/></fencedevices>
  <logging to_stderr="yes" to_syslog="no" timestamp="on"/>
  <service name="chorale/fence"/>
  <service name="chorale/rgmanager"/>
  <system sched_rr="no" rehearsal="no"/>
  <rm>
    <resource-defaults>${['lvm', 'fs', 'ip', 'nfsclient', 'nfsserver'].map(patient).join('')}</resource-defaults>
    <resources><nfsclient name="client" target="desk" options="rw,no_root_squash${options}"/></resources>
    <service name="files" autostart="0">
      <lvm name="volume" vg_name="san-vg" lv_name="data"/>
      <fs name="data" device="/dev/san-vg/data" mountpoint="/srv/data" force_unmount="1">${inside}</fs>
      ${beside}
    </service>
  </rm>
</cluster>`;

/** This script configures the unpacked packages, and gives the client a name that is not its canonical one. */
const PREPARE = `printf '%s\\n' '${WITHOUT_UDEV.replace('activation {', 'activation { volume_list = []')}' > /etc/lvm/lvm.conf
  printf '%s\\n' statd:x:990:65534::/:/bin/false _rpc:x:991:65534::/:/bin/false >> /etc/passwd
  printf '%s\\n' '[nfsd]' grace-time=45 lease-time=20 > /etc/nfs.conf
  sed -i 's/ n3$/ desk.example.test desk n3/' /etc/hosts
  mkdir -p /run/resource-agents /run/rpcbind /srv/data; touch /etc/exports`;

const IP = `<ip address="${ADDRESS}/24"/>`;
const LAYOUTS = [
  [
    'nfsexport',
    'vers=3,nolock',
    '/srv/data',
    clusterConf('<nfsexport name="e"><nfsclient ref="client"/></nfsexport>', IP),
  ],
  // The machines' root is an overlay, which cannot be exported as the pseudo root of NFSv4.
  [
    'nfsserver',
    'vers=4.2',
    '/',
    clusterConf(`<nfsserver name="s"><nfsclient ref="client"/>${IP}</nfsserver>`, '', ',fsid=0'),
  ],
] as const;

// Each test continues with the cluster that the previous one has left.
for (const [type, options, path, conf] of LAYOUTS)
  describe(`a service of lvm, fs, ${type} and ip on Debian's agents, under systemd`, function () {
    this.bail(true).timeout(1_800_000);
    let machines: Machines;
    let written = '';
    const manage = (words: string): string => `chorale --timeout 1800 rgmanager ${words}`;
    const holdings = async (id: number): Promise<string[]> => {
      const script = `cat /sys/block/dm-*/dm/name; ${MOUNTED}; cut -d'(' -f1 /var/lib/nfs/etab; ip -o address | grep -o ${ADDRESS}`;
      return (await machines.attempt(id, `exec 2> /dev/null; ${script}`)).output.match(/.+/g) ?? [];
    };
    /** The client writes through a file that it has kept open and locked since its mount. */
    const expectServedBy = async (id: number): Promise<void> => {
      await machines.on(CLIENT, `echo n${id} > /run/lines; [ "$(cat /run/results)" = 0 ]`);
      written += `n${id}\n`;
      expect(await machines.on(id, 'cat /srv/data/file')).to.equal(written);
      expect(await holdings(id)).to.deep.equal([
        'san--vg-data',
        '/dev/mapper/san--vg-data',
        '/srv/data\tdesk.example.test',
        ADDRESS,
      ]);
    };

    before(async () => {
      machines = new Machines([...SERVERS, CLIENT], { STORAGE_LAB_SYSTEMD: '1', STORAGE_LAB_TIMEOUT: '1800' });
      await machines.up();
      machines.write('cluster.conf', conf);
      await machines.onAll(PREPARE);
      await machines.on(
        1,
        `vgcreate san-vg /dev/vda; lvcreate --config 'activation { volume_list = ["san-vg"] }' -L 64M -n data san-vg
        mkfs.ext4 -q /dev/san-vg/data; vgchange -an san-vg`,
      );
      await Promise.all(SERVERS.map((id) => machines.startChorale(id, 'cluster.conf')));
    });

    after(() => machines.down());

    it('serves a client', async () => {
      await machines.on(1, manage('enable files n1'));
      await machines.on(
        CLIENT,
        `mount -t nfs -o ${options},timeo=50 ${ADDRESS}:${path} /srv/data; mkfifo /run/lines /run/results
        exec 4> /srv/data/file; flock 4
        while true; do dd if=/run/lines conv=fsync >&4 && echo 0 > /run/results || echo 1 > /run/results; done &> /mnt/share/client &`,
      );
      await expectServedBy(1);
      expect(await holdings(2)).to.deep.equal([]);
    });

    it('restores an export that was removed', async () => {
      await machines.launch(1, 'exportfs -u desk:/srv/data', 'n1.chorale', /has recovered from a failure/);
      await expectServedBy(1);
    });

    it('is relocated, and leaves nothing behind', async () => {
      await machines.on(1, manage('relocate files n2'));
      expect(await holdings(1)).to.deep.equal([]);
      await expectServedBy(2);
    });

    it('fails over when its node is cut off and fenced', async () => {
      await machines.control('unplug', '2');
      await machines.until('the fencing', () => machines.switchings.length > 0);
      await expectServedBy(1);
      expect(machines.switchings).to.deep.equal(['n1 has switched n2 off']);
    });

    it('fails to stop while its volume is active, although the agent reports success', async () => {
      await machines.on(1, 'mount --bind /bin/false /usr/sbin/dmsetup');
      expect((await machines.attempt(1, manage('disable files'))).code).not.to.equal(0);
      expect(machines.read('n1.chorale')).to.contain(
        'succeeded, but this node has the volume /dev/mapper/san--vg-data active',
      );
    });
  });
