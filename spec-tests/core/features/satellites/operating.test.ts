import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { move } from '../../../../core/features/satellites/cli/move.js';
import { SatellitesClient } from '../../../../core/features/satellites/client/client.js';
import type { SatellitesEngine } from '../../../../core/features/satellites/engine/index.js';
import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import type { CpgEngine } from '../../../../core/services/cpg/engine.js';
import { range } from '../../../support/effort.js';
import { SatelliteCluster, TIMES } from './cluster.js';
import { PORT, hostOf } from './world.js';

const ONE_PARENT = { parents: () => [{ host: hostOf(1), port: PORT }] };

class SmallTail extends SatelliteCluster {
  protected override readonly tail = 2 << 20;
}

describe('satellites in operation', () => {
  let around: SatelliteCluster;
  beforeEach(() => (around = new SmallTail()).formed());

  const engineOf = <Engine>(node: number, name: string): Engine =>
    around.cluster.node(node).host.service(name)!.engine as Engine;
  const loads = (): number[] =>
    [1, 2, 3].map((node) => around.tableOf(1).filter(({ parent }) => parent === node).length);

  describe('that know one parent', () => {
    for (const [how, pauseMs] of [
      ['at once', 0],
      ['in quick succession', 300],
      ['in turn', 2000],
    ] as const) {
      it(`spread over all if they start ${how}`, async () => {
        for (const nodeId of range(1001, 7)) {
          around.satellite(nodeId, ONE_PARENT);
          if (pauseMs > 0) await around.cluster.run(pauseMs);
        }
        await around.cluster.run(2000);
        expect(loads()).to.deep.equal([3, 2, 2]);
      });
    }

    it('find a parent that was absent at their last handshake', async () => {
      const { cluster } = around;
      const { satellite } = around.satellite(1001, ONE_PARENT);
      await cluster.run(1000);
      cluster.crash(2);
      await cluster.formed(1, 3);
      cluster.streams.cut(hostOf(1), hostOf(1001));
      await cluster.run(6000);
      expect(satellite.linkStatus.parent).to.equal(3);
      cluster.start(2);
      await cluster.formed(1, 2, 3);
      cluster.streams.cut(hostOf(3), hostOf(1001));
      await cluster.run(15_000);
      expect([satellite.linkStatus.parent, satellite.quorate]).to.deep.equal([2, true]);
    });

    it('stay there if they prefer it, or reach no other', async () => {
      for (const node of [2, 3]) around.cluster.streams.cut(hostOf(node), hostOf(1003));
      for (const nodeId of [1001, 1002]) around.satellite(nodeId, { ...ONE_PARENT, prefers: () => true });
      await around.cluster.run(2000);
      const { satellite } = around.satellite(1003, ONE_PARENT);
      await around.cluster.run(1000);
      expect([loads(), satellite.quorate]).to.deep.equal([[3, 0, 0], true]);
    });
  });

  it("refuse Pacemaker's groups, of which the ring hears nothing", async () => {
    const satellite = around.satellite(1001);
    await around.cluster.run(1000);
    for (const group of ['crmd\0', 'cib\0', 'attrd\0', 'stonith-ng\0', 'pacemakerd\0']) {
      await rejects(around.cluster.settled(satellite.program().join(group)), /ERR_NOT_SUPPORTED/);
      expect(engineOf<CpgEngine>(1, 'cpg').nodesOf(group)).to.deep.equal([]);
    }
    expect(satellite.log.join()).to.include('use Pacemaker Remote');
    await around.cluster.settled(satellite.program().join('cib'));
  });

  for (const megabits of [2, 30]) {
    it(`slow no sender down with a line of ${megabits} Mbit/s, and are named`, async () => {
      const { cluster } = around;
      const far = around.satellite(1001);
      await cluster.run(1000);
      const sender = new CpgClient(cluster.node(2).connect('cpg'), { clock: cluster.program(2).clock, pid: 1 });
      for (const client of [far.program(), sender]) {
        client.listen(() => undefined);
        await cluster.settled(client.join('news'));
      }
      cluster.streams.limitRate(hostOf(1001), megabits * 125);
      const codes = new Set<string>();
      for (let i = 0; i < 60; i++) {
        await cluster.settled(sender.multicast(new Uint8Array(50_000)));
        await cluster.run(5);
        for (const { code } of engineOf<CpgEngine>(2, 'cpg').holds.conditions) codes.add(code);
      }
      expect([...codes]).to.deep.equal(['cpg-reader-behind']);
    });
  }

  it('are reported on every ring node while they are dead, but not after a graceful stop', async () => {
    const warnings = (isWanted = true): string[] =>
      [1, 2, 3].flatMap((node) =>
        engineOf<SatellitesEngine>(node, 'satellites')
          .lost.conditions(() => isWanted)
          .map(({ text }) => text),
      );
    const [dying, leaving] = [around.satellite(1001), around.satellite(1002)];
    await around.cluster.run(1000);
    dying.die();
    leaving.satellite.leave();
    await around.cluster.run(TIMES.goneMs + 1000);
    const text = 'the cluster has lost satellite 1001 (machine-1001); check each machine, its network and its choraled';
    expect(warnings()).to.deep.equal([text, text, text]);
    expect(warnings(false)).to.deep.equal([]);
    around.satellite(1001);
    await around.cluster.run(1000);
    expect(warnings()).to.deep.equal([]);
  });

  describe('and "satellites move"', () => {
    function command(names: readonly string[], nodes = {}): Promise<string> {
      const { cluster } = around;
      const client = new SatellitesClient(cluster.node(1).connect('satellites'), { clock: cluster.program(1).clock });
      const list = (): ReturnType<typeof client.list> => cluster.run(500).then(() => cluster.settled(client.list()));
      return move({ list, move: (order) => cluster.settled(client.move(order)) }, names, nodes, 60_000, 100);
    }

    beforeEach(async () => {
      const tunnel = { isUsed: true, came: () => undefined, parentLost: () => undefined };
      around.satellite(1001, { ...ONE_PARENT, prefers: () => true });
      around.satellite(1002, { ...ONE_PARENT, prefers: () => true, tunnel });
      await around.cluster.run(1000);
    });

    it('move by their names', async () => {
      expect(await command(['machine-1001'], { to: 3 })).to.include('moved 1:');
      expect(loads()).to.deep.equal([1, 0, 1]);
      expect(await command(['1001'], { to: 3 })).to.equal('no satellite needs to move');
    });

    it('stay for a reason that the command gives', async () => {
      await rejects(command(['web']), /there is no satellite web/);
      await rejects(command(['1001'], { to: 7 }), /node 7 is not a member that accepts satellites/);
      await rejects(command(['1001'], { from: 2 }), /is attached to node 1, and not to node 2/);
      await rejects(command(['1002']), /not moved: 1002 \(machine-1002\)\. .* uses connect\(\)/);
      expect(await command([], { from: 1 })).to.include('moved 1 of 2');
      around.satellites.get(1002)!.die();
      await rejects(command(['1002']), /has no parent now/);
    });
  });
});
