import { expect } from 'chai';
import { keyOf, settingsOf } from './announcement-network.js';
import { distantProbes, idleRings, membersOf, runIdleRings, runSilentRings } from './idle-run.js';
import { addressOf, type Wan } from './wan.js';

describe('a node that is no gateway', function () {
  this.timeout(120_000);
  let wan: Wan;
  afterEach(() => wan?.close());

  for (const [means, seed] of [
    ['multicast', 1],
    ['seeds', 3],
  ] as const)
    it(`has the same idle cost in five rings as in two, with ${means}`, () => {
      expect(runIdleRings(seed).violations).to.deep.equal([]);
    });

  it('probes in turns if it has no route to the other rings, and finds them all when it gets one', () => {
    wan = idleRings(5, { seeds: [1, 4, 7, 10, 13] });
    const { nodeId, connector } = membersOf(wan)[0]!;
    const repair = wan.cut(
      [nodeId],
      wan.nodes.slice(3).map((node) => node.nodeId),
    );
    wan.run(25);
    // A turn of 5 s has a seed or a lost gateway, and an address from each of its own gateways.
    expect(distantProbes(wan)).to.be.at.most(21);
    repair();
    wan.run(10);
    expect(connector.findings.rings).to.have.length(4);
  });

  it('stops counting the rings that it or its gateways have lost', () => {
    expect(runSilentRings(2)).to.deep.equal([]);
  });

  it('is a peer of all gateways half a round trip after its election', () => {
    wan = idleRings(3, { oneWayMs: 50 });
    const { nodeId, connector } = membersOf(wan)[0]!;
    const gateways = wan.nodes.filter((node) => node.connector.backbone !== undefined);
    expect(connector.findings.gateways.map((one) => one.nodeId)).to.deep.equal(gateways.map((one) => one.nodeId));
    connector.startBackbone();
    wan.run(0.08);
    for (const gateway of gateways)
      expect(gateway.connector.findings.gateways.map((one) => one.nodeId)).to.include(nodeId);
  });

  it('shows the faults that only gateways can see, until they end', () => {
    wan = idleRings(3, { hasMulticast: true });
    const members = membersOf(wan).map(({ nodeId }) => nodeId);
    const warnings = (): string[] => members.map((nodeId) => wan.views[nodeId - 1]!.warnings.join('\n'));
    const otherKey = settingsOf('x', [50], 50, addressOf, { keys: [keyOf(9)] });
    const { delayMs } = wan.announcements;
    wan.announcements.delayMs = (from, to) => ([from, to].includes('x') ? 1 : delayMs(from, to));
    wan.announcements.start('x', otherKey);
    const repair = wan.cut([1, 2, 3], [4, 5, 6]);
    wan.run(25);
    for (const text of warnings())
      expect(text).to.contain('it has another key').and.contain('ring site0 and ring site1 is broken');
    wan.announcements.stop('x');
    repair();
    wan.run(28);
    expect(warnings()).to.deep.equal(['', '', '']);
  });
});
