import { expect } from 'chai';
import type { Announcement } from '../../../../../core/features/rings/backbone/announcement.proto.js';
import type { Discovery } from '../../../../../core/features/rings/backbone/discovery.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import { AnnouncementNetwork, keyOf, settingsOf, type RingOptions } from './announcement-network.js';

const heard = ({ findings }: Discovery): string[] => findings.rings.map(({ name }) => name);
const gateways = ({ findings }: Discovery): string[] => findings.gateways.map(({ address }) => address);
const causes = ({ findings }: Discovery): string[] => [
  ...new Set(findings.refused.map(({ ring, cause }) => `${ring}: ${cause}`)),
];

function elect(nodes: readonly (Discovery | undefined)[], isConnected = true): void {
  for (const node of nodes) node!.setRole({ isGateway: true, isConnected, rotationMs: 0 });
}

/** Makes nodes announce themselves as another release does, and admit every release. */
function imitate(nodes: readonly Discovery[], fields: Partial<Announcement>): void {
  for (const node of nodes) {
    const datagram = (Reflect.get(node, 'datagram') as (kind: number, more: object) => Uint8Array).bind(node);
    const judge = (): boolean => false;
    Object.assign(node, { datagram: (kind: number, more: object) => datagram(kind, { ...more, ...fields }) });
    Object.assign(Reflect.get(node, 'neighbours') as object, { judge });
  }
}

describe('discovery of other rings', () => {
  let network: AnnouncementNetwork;
  beforeEach(() => (network = new AnnouncementNetwork()));

  /** Two rings that have been connected for a while, with the gateways 1, 2, 4 and 5. */
  function established(): Discovery[] {
    const all = [...network.ring('m', [1, 2, 3]), ...network.ring('n', [4, 5, 6])];
    network.run(1);
    elect([all[0], all[1], all[3], all[4]]);
    network.run(6);
    return all;
  }

  it('refuses a ring of a release before 0.7.0, and one of 0.7.0 while that shares a backbone with it', () => {
    const [a, b, previous] = [network.ring('a', [1]), network.ring('b', [2]), network.ring('p', [3])];
    imitate(previous, { checksReleases: false });
    elect([...a, ...b, ...previous]);
    network.run(10);
    expect(gateways(a[0]!)).to.deep.equal(['b2', 'p3']);
    const old = network.ring('o', [4]);
    imitate(old, { checksReleases: false, probesInTurns: false });
    elect(old);
    network.run(10);
    expect([...a, ...b, ...previous, ...old].map(gateways)).to.deep.equal([['b2'], ['a1'], ['o4'], ['p3']]);
    for (const { findings } of [...a, ...previous, ...old])
      expect(findings.refused[0]!.text).to.include('node 4 runs a release before 0.7.0: upgrade it to 0.7.0 first');
    network.stop('o4');
    network.run(30);
    expect(gateways(a[0]!)).to.deep.equal(['b2', 'p3']);
  });

  it('finds other rings by multicast at once, and measures the round trip', () => {
    network.delayMs = (from, to) => (from[0] === to[0] ? 0.1 : 25);
    const [a, b] = [network.ring('a', [1, 2]), network.ring('b', [3, 4])];
    network.run(0.5);
    expect([...a, ...b].map(heard)).to.deep.equal([['b'], ['b'], ['a'], ['a']]);
    expect(a[0]!.findings.rings[0]!.roundTripMs).to.be.closeTo(50, 1);
  });

  it('gives each gateway all others, those of its own ring too, and drops one that steps down', () => {
    const all = established();
    expect(gateways(all[0]!)).to.deep.equal(['m2', 'n4', 'n5']);
    all[4]!.setRole({ isGateway: false, isConnected: true, rotationMs: 0 });
    network.run(1);
    expect(gateways(all[0]!)).to.deep.equal(['m2', 'n4']);
  });

  it('connects three rings through one seed, and keeps them connected without it', () => {
    network.hasMulticast = false;
    const rings = [
      network.ring('a', [1, 2]),
      network.ring('b', [3, 4], { seeds: ['a1'] }),
      network.ring('c', [5, 6], { seeds: ['a1'] }),
    ];
    const all = rings.flat();
    for (let second = 0; second < 15; second++) {
      elect(all.filter((node) => heard(node).length > 0));
      network.run(1);
    }
    for (const node of all) expect(gateways(node)).to.have.length(5);
    network.stop('a1');
    network.run(30);
    expect(rings.map((nodes) => heard(nodes[1]!).join(''))).to.deep.equal(['bc', 'ac', 'ab']);
  });

  it('stops counting a ring that is cut off, keeps its gateways for ten minutes, and finds it again', () => {
    const [first] = established();
    network.delayMs = (from, to) => (from[0] === to[0] ? 1 : undefined);
    network.run(15);
    expect([heard(first!), gateways(first!)]).to.deep.equal([[], ['m2', 'n4', 'n5']]);
    network.run(600);
    expect(gateways(first!)).to.deep.equal(['m2']);
    network.delayMs = () => 1;
    network.run(2);
    expect([heard(first!), gateways(first!)]).to.deep.equal([['n'], ['m2', 'n4', 'n5']]);
  });

  it('does not count a ring that it only receives from', () => {
    network.delayMs = (from) => (from[0] === 'a' ? undefined : 1);
    const all = [...network.ring('a', [1]), ...network.ring('b', [2])];
    network.run(10);
    expect(all.flatMap(heard)).to.deep.equal([]);
  });

  it('does not take a restarted gateway for a duplicate', () => {
    const [first] = established();
    elect([
      network.start(
        'n4',
        settingsOf('n', [4, 5, 6], 4, (id) => `n${id}`),
      ),
    ]);
    network.run(0.5);
    expect([causes(first!), gateways(first!)]).to.deep.equal([[], ['m2', 'n4', 'n5']]);
  });

  it('does not take a gateway for a duplicate that is heard on another network after its restart', () => {
    const [first] = established();
    network.stop('n4');
    network.run(0.5);
    const settings = settingsOf('n', [4, 5, 6], 4, (id) => `n${id}`);
    elect([network.start('other4', settings)]);
    network.run(0.5);
    expect([causes(first!), gateways(first!)]).to.deep.equal([[], ['m2', 'other4', 'n5']]);
  });

  it('accepts the nodes of a ring whose nodelists differ while a node is added', () => {
    const all = established();
    all[3]!.configure(settingsOf('n', [4, 5, 6, 7], 4, (id) => `n${id}`));
    network.run(10);
    expect(all.flatMap(causes)).to.deep.equal([]);
  });

  it('keeps all rings connected through a key rotation in three steps', () => {
    const all = established();
    for (const keys of [[1, 2], [2, 1], [2]]) {
      for (const [at, node] of all.entries()) {
        const [name, ids] = at < 3 ? ['m', [1, 2, 3]] : ['n', [4, 5, 6]];
        node.configure(settingsOf(name, ids, at + 1, (id) => `${name}${id}`, { keys: keys.map(keyOf) }));
        network.run(3);
        expect([all.flatMap(causes), all.flatMap(heard).join('')]).to.deep.equal([[], 'nnnmmm']);
      }
    }
  });

  it('accepts a ring with other wide groups', () => {
    const [gateway] = established();
    elect(network.ring('a', [7, 8], { wide: ['news'] }), false);
    network.run(20);
    expect(heard(gateway!)).to.include('a');
  });

  const intruders: readonly (readonly [string, string, number[], RingOptions, string])[] = [
    ['another key', 'a', [7, 8], { keys: [keyOf(9)] }, 'key'],
    ['another cluster name', 'a', [7, 8], { clusterName: 'other' }, 'cluster name'],
    ['the id of a node that is no gateway', 'a', [6, 7], {}, 'node id'],
    ['the id of a gateway', 'a', [4, 7], {}, 'node id'],
    ['satellite ids that a ring node has', 'a', [7, 8], { satelliteIds: [[5, 6]] }, 'node id'],
    ['the name of another ring', 'n', [7, 8], {}, 'ring name'],
    ['a copy of the name and ids of another ring', 'n', [4, 5, 6], {}, 'ring name'],
  ];
  for (const [what, name, ids, options, cause] of intruders) {
    for (const hasMulticast of [true, false]) {
      it(`refuses and names a ring with ${what} that comes by ${hasMulticast ? 'multicast' : 'seeds'}`, () => {
        const all = established();
        network.hasMulticast = hasMulticast;
        const intruder = network.ring(name, ids, { ...options, seeds: hasMulticast ? [] : ['m1', 'n4'] }, 'x');
        elect(intruder, false);
        const before = all.map((node) => [heard(node), gateways(node)]);
        for (let step = 0; step < 200; step++) {
          network.run(0.1);
          expect(all.map((node) => [heard(node), gateways(node)])).to.deep.equal(before);
        }
        for (const node of [all[0]!, all[3]!]) expect(causes(node)).to.deep.equal([`${name}: ${cause}`]);
        expect(intruder.flatMap(heard)).to.deep.equal([]);
        expect(causes(intruder[0]!)).to.include(`n: ${cause}`);
      });
    }
  }

  it('refuses the later of two nodes with identical files', () => {
    const all = established();
    const twin = network.start(
      'x4',
      settingsOf('n', [4, 5, 6], 4, (id) => `n${id}`),
    );
    elect([twin], false);
    network.run(10);
    expect([gateways(all[0]!), causes(all[0]!), heard(all[3]!)]).to.deep.equal([
      ['m2', 'n4', 'n5'],
      ['n: node id'],
      ['m'],
    ]);
    expect(heard(twin)).to.deep.equal([]);
  });

  it('lets all agree on the loser when conflicting rings start together, and admits it once it is corrected', () => {
    const [a, b, c] = [network.ring('a', [1]), network.ring('b', [2]), network.ring('c', [2])].flat();
    network.run(10);
    expect([a!, b!, c!].map(heard)).to.deep.equal([['b'], ['a'], []]);
    const [corrected] = network.ring('c', [3]);
    network.stop('c2');
    network.run(15);
    expect([a!, b!, corrected!].map((node) => [...heard(node), ...causes(node)].join(''))).to.deep.equal([
      'bc',
      'ac',
      'ab',
    ]);
  });

  it('ignores an unrelated cluster on the same network', () => {
    const all = established();
    const others = network.ring('a', [1, 2], { clusterName: 'other', keys: [keyOf(9)] });
    network.run(10);
    expect([...all, ...others].flatMap(causes)).to.deep.equal([]);
  });

  it('is not misled by recorded announcements', () => {
    const recorded: Uint8Array[] = [];
    network.onSend = (bytes, from) => void (from === 'n4' && recorded.push(bytes));
    const [first] = established();
    network.onSend = () => undefined;
    const fresh = network.ring('z', [9])[0]!;
    network.delayMs = (from, to) => (from === 'x' || ![from, to].includes('z9') ? 1 : undefined);
    for (const bytes of recorded) for (const to of ['m1', 'z9']) network.send(bytes, 'x', to);
    network.run(3);
    expect([gateways(first!), gateways(fresh), heard(fresh)]).to.deep.equal([['m2', 'n4', 'n5'], [], []]);
  });

  it('survives damaged datagrams from many addresses, and answers none with more bytes', () => {
    let sample: Uint8Array = new Uint8Array(0);
    network.onSend = (bytes, from, to) => void (from === 'n4' && to === 'm1' && (sample = bytes));
    const [first] = established();
    const [random, original, received] = [new Random(1, 'damage'), sample, new Map<string, number>()];
    network.onSend = (bytes, _from, to) =>
      void (received.has(to) && expect(bytes.length).to.be.at.most(received.get(to)!));
    for (let count = 0; count < 2000; count++) {
      const bytes = original.slice(0, random.chance(0.3) ? random.below(original.length) : undefined);
      bytes[random.below(original.length)]! ^= 1 + random.below(255);
      received.set(`x${count}`, bytes.length);
      first!.receive(bytes, `x${count}`);
    }
    network.run(2);
    expect([heard(first!), gateways(first!)]).to.deep.equal([['n'], ['m2', 'n4', 'n5']]);
    expect(first!.findings.refused.length).to.be.within(1, 32);
  });
});
