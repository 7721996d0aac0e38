import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { needsLab, type Daemon } from './lab.js';
import { SatelliteLab, parentOf } from './satellite-lab.js';

const HOST = 4;
const SATELLITE = 1004;
const CHORALE = fileURLToPath(new URL('../../../dist/core/cli/chorale.js', import.meta.url));

describe('a satellite of a ring of Chorale and Corosync nodes', function () {
  this.timeout(180_000);
  needsLab(this);

  let lab: SatelliteLab;
  let nodes: Daemon[];
  let satellite: Daemon;

  before(async () => {
    lab = new SatelliteLab(HOST);
    nodes = lab.start('chorale', 'chorale', 'corosync');
    satellite = lab.satellite(HOST);
    await Promise.all(nodes.map((node) => node.on([1, 2, 3])));
    satellite.start();
    await quorate(true);
  });
  after(() => lab?.close());

  /** What Corosync's own tool prints on the satellite. */
  const tool = (): string => satellite.exec('corosync-quorumtool', '-s');
  const quorate = (yes: boolean): Promise<string> =>
    eventually(`"Quorate: ${yes ? 'Yes' : 'No'}" on the satellite; it says\n${tool()}`, () => {
      const text = tool();
      return new RegExp(`^Quorate:\\s+${yes ? 'Yes' : 'No'}$`, 'm').test(text) && text;
    });
  const parent = (): number => parentOf(satellite);

  it("shows quorum, votes and the ring's members to corosync-quorumtool", async () => {
    const text = await quorate(true);
    expect(text).to.match(/^Nodes:\s+3$/m);
    expect(text).to.match(/^Node ID:\s+1004$/m);
    expect(text).to.match(/^Expected votes:\s+3$/m);
    expect(text).to.match(/^Total votes:\s+3$/m);
    expect(text).to.match(/^Quorum:\s+2\s*$/m);
    for (const node of ['1', '2', '3']) expect(text).to.match(new RegExp(`^\\s+${node}\\s+1 `, 'm'));
  });

  it("shows the ring's keys and nodes to corosync-cmapctl and corosync-cfgtool, and lets nobody change them", () => {
    expect(satellite.exec('corosync-cmapctl', 'nodelist.')).to.contain('nodelist.node.2.nodeid (u32) = 3');
    expect(satellite.exec('corosync-cmapctl', 'totem.transport')).to.contain('udpu');
    expect(satellite.exec('corosync-cfgtool', '-a', '3')).to.contain('10.77.0.3');
    satellite.exec('corosync-cmapctl', '-s', 'nodelist.node.2.nodeid', 'u32', '7');
    satellite.exec('corosync-cfgtool', '-k', '3');
    expect(satellite.exec('corosync-cmapctl', 'nodelist.node.2.nodeid')).to.contain('= 3');
    expect(nodes[2]!.running).to.equal(true);
  });

  it('is in the list that "chorale satellites" prints on ring nodes and on itself', () => {
    for (const daemon of [nodes[0]!, nodes[1]!, satellite]) {
      const text = daemon.exec(process.execPath, CHORALE, 'satellites', '--json');
      const [only, ...others] = JSON.parse(text) as Record<string, unknown>[];
      expect(others).to.deep.equal([]);
      expect(only).to.include({ nodeId: SATELLITE, name: `n${HOST}`, state: 'attached', parent: parent() });
    }
  });

  it('goes to another parent when its own is killed, and its programs go on counting on quorum', async () => {
    const first = parent();
    const watcher = satellite.output.count;
    await nodes[first - 1]!.kill();
    const other = 3 - first;
    await eventually(`node ${other} as the parent`, () => parent() === other);
    await eventually('the ring of two', () => /^Nodes:\s+2$/m.test(tool()));
    expect(satellite.output.since(watcher).join('\n')).not.to.contain('will NOT provide any services');
    await quorate(true);
    nodes[first - 1]!.start();
    await Promise.all(nodes.map((node) => node.on([1, 2, 3])));
  });

  it('is not quorate when its parent is cut off from the others, and nobody else can be reached', async () => {
    const own = parent();
    lab.split(
      [own, HOST],
      [1, 2, 3].filter((node) => node !== own),
    );
    await quorate(false);
    lab.heal();
    await quorate(true);
  });
});
