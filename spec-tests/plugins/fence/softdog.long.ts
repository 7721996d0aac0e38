// @parts 2
// @needs root qemu-system-x86_64 busybox cpio corosync-qdevice corosync-qnetd
import { expect } from 'chai';
import { Machines, corosyncConf } from './shared-storage/machines.js';

const DEVICE = 'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.79.0.254\nalgorithm: ffsplit\ntls: off\n}\n}';
const FENCING = 'watchdog_timeout: 60\nwatchdog_device: /dev/watchdog1';
const HANG = 'kill -STOP $(cat /run/chorale.pid /run/qdevice.pid)';
/** With /run/hang, the node hangs at the moment when its work is told to stop. */
const WORK = `hostname >> /mnt/share/starts
  trap '[ -e /run/hang ] || exit 0; ${HANG}; hostname > /mnt/share/hung' TERM
  while :; do sleep 1000 & wait; done`;

// The daemons run inside the machines only, and so open no watchdog but that of an emulated kernel.
describe("two emulated machines with corosync-qdevice and the kernel's softdog @alone", function () {
  this.bail(true);
  let machines: Machines;
  const count = (file: string, text: string): number => machines.read(file).split(text).length - 1;
  /** The node of each start of the work. */
  const starts = (): number[] => (machines.read('starts').match(/\d/g) ?? []).map(Number);

  async function start(id: number): Promise<void> {
    const armed = (): number => count(`n${id}.chorale`, 'watchdog /dev/watchdog1 is armed');
    const before = armed();
    await machines.on(id, 'install -m 600 /mnt/share/amf.json /etc/corosync/');
    await machines.startChorale(id, 'corosync.conf');
    const device = `mkdir -p /run/corosync-qdevice
      corosync-qdevice -f -d >> /mnt/share/n${id}.qdevice 2>&1 &
      echo $! > /run/qdevice.pid`;
    await machines.launch(id, device, `n${id}.qdevice`, /voting ACK/);
    await machines.until(`the watchdog of n${id}`, () => armed() > before);
  }

  /** softdog resets the active node, and only then the work starts on the other. */
  async function expectTakeover(fault: (victim: number) => Promise<unknown>): Promise<void> {
    const before = starts();
    const victim = before.at(-1)!;
    const survivor = 3 - victim;
    const resets = (): number => count(`n${victim}.console`, 'softdog: Initiating system reboot');
    const resetsBefore = resets();
    await fault(victim);
    const faultAt = performance.now();
    const elapsed = (): string => `${((performance.now() - faultAt) / 1000).toFixed(0)} s`;
    await machines.until('the reset', () => {
      const seen = starts();
      if (!machines.isOn(victim)) return true;
      expect(seen, 'starts while the machine runs').to.deep.equal(before);
      return false;
    });
    const reset = elapsed();
    expect(resets()).to.equal(resetsBefore + 1);
    await machines.until('the takeover', () => starts().length > before.length || !machines.isOn(survivor));
    console.log(`      n${victim} is reset after ${reset}, and its work starts after ${elapsed()}`);
    expect(starts()).to.deep.equal([...before, survivor]);
    expect(count(`n${survivor}.chorale`, 'its watchdog resets it'), 'ends of the grace time').to.equal(0);
  }

  before(async () => {
    machines = new Machines([1, 2]);
    await machines.up();
    await machines.control('witness');
    const file = corosyncConf([1, 1], FENCING, DEVICE);
    machines.write('corosync.conf', `${file}service {\nname: chorale/amf\n}\n`);
    machines.write('work', WORK);
    const components = { work: { command: ['/bin/sh', '/mnt/share/work'] } };
    machines.write('amf.json', JSON.stringify({ applications: { single: { nodes: ['n1', 'n2'], components } } }));
    await Promise.all(machines.ids.map(start));
    await machines.until('the work', () => starts().length > 0);
  });

  beforeEach(async () => {
    for (const id of machines.ids.filter((one) => !machines.isOn(one))) {
      await machines.switchOn(id);
      await start(id);
    }
  });

  after(() => machines.down());

  it('moves the work of a node that hangs during a planned stop', () =>
    expectTakeover(async (victim) => {
      await machines.on(victim, 'touch /run/hang; kill $(cat /run/chorale.pid)');
      await machines.until('the hang', () => machines.read('hung') !== '');
    }));

  it('moves the work of a node that hangs', () => expectTakeover((victim) => machines.on(victim, HANG)));
});
