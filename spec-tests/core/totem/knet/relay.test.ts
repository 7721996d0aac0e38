import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import { FaultyConditions, type NetworkFault } from '../../../support/sim/faulty-conditions.js';
import { FaultyNetwork } from '../../../support/sim/faulty-network.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import { SimFrameMemory } from '../../../../core/sdk/testing/sim-frame-memory.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import { FrameType } from '../../../../core/totem/wire/header.js';
import { VirtualLinks } from '../../../support/sim/virtual-links.js';

const LAN = {
  style: 'udpu',
  latencyMs: 0.2,
  jitterMs: 0,
  selfLatencyMs: 0,
  wakeMs: 0,
  batchMost: 64,
  queueFrames: 4096,
} as const;
const TARGETED = 0x40;

/** Transports without a ring. Node n has position n - 1. */
class Transports {
  readonly nodes: VirtualLinks[] = [];
  /** The receivers of the relay's packets. */
  readonly targeted = new Set<number>();
  members: number[];
  obstacle: string | undefined;
  /** The only node that has the obstacle. Default: all. */
  obstructed: number | undefined;
  private readonly nodeIds: number[];
  private readonly scheduler = new Scheduler();
  private readonly network: FaultyNetwork;
  private receivers: number[] = [];

  constructor(
    count: number,
    private readonly relay = [...Array(count).keys()],
  ) {
    const random = new Random(1, 'relay');
    this.members = this.nodeIds = Array.from({ length: count }, (_, i) => i + 1);
    this.network = new FaultyNetwork(this.scheduler, LAN, new FaultyConditions(count, random), random, {
      sent: ({ bytes }, to) => void (bytes[1]! & TARGETED && this.targeted.add(to + 1)),
    });
    for (const nodeId of this.nodeIds) this.start(nodeId);
    this.run(12_000);
    this.targeted.clear();
  }

  start(nodeId: number): void {
    const node = nodeId - 1;
    const frames = SimFrameMemory.take(2048, 256, 4);
    this.nodes[node]?.close();
    const transport = (this.nodes[node] = VirtualLinks.make({
      node,
      nodeIds: this.nodeIds,
      frames,
      tokenMs: 3000,
      networks: [this.network],
      log: silentLogger,
      links: { count: 1, mode: 'passive', mtu: 1500, lastSeq: 0, relay: this.relay },
      clock: new VirtualClock(this.scheduler, 1),
      guard: (callback) => callback(),
    }));
    transport.relay.attach({
      members: () => this.members,
      obstacle: () => ((this.obstructed ?? nodeId) === nodeId ? this.obstacle : undefined),
    });
    transport.open({
      interfaceChanged: () => undefined,
      receive: (batch) => {
        for (const frame of batch.frames.subarray(0, batch.count)) {
          this.receivers.push(nodeId);
          frames.release(frame);
        }
      },
    });
  }

  run(ms: number): void {
    this.scheduler.runUntil(this.scheduler.now + ms);
  }

  /** Returns the repair. */
  fail(fault: NetworkFault, ms = 5000): () => void {
    this.network.conditions.begin(fault);
    this.run(ms);
    return () => this.network.conditions.end(fault);
  }

  /** Breaks paths like `1>3 3>1`. */
  cut(paths: string, ms?: number): () => void {
    return this.fail({ kind: 'cut', links: paths.split(' ').map(([from, , to]) => [+from! - 1, +to! - 1]) }, ms);
  }

  /** Multicasts a frame of several fragments, or sends always the same token to `to`. Returns the nodes that get it. */
  send(from: number, to?: number): number[] {
    const node = this.nodes[from - 1]!;
    const frame = node.frames.allocate(5000);
    const at = node.frames.offsetOf(frame);
    node.frames.bytes.fill(0, at, at + 13).fill(1, at + 13, at + 5000);
    node.frames.bytes[at + 3] = to === undefined ? FrameType.MCAST : FrameType.ORF_TOKEN;
    this.receivers = [];
    if (to === undefined) node.multicast(frame, 5000, false);
    else node.unicast(frame, 64, to);
    node.flush();
    node.frames.release(frame);
    this.run(1);
    return this.receivers.sort();
  }

  path(from: number, to: number) {
    return this.nodes[from - 1]!.paths.find(({ nodeId }) => nodeId === to)!;
  }
}

describe('knet: the relay', () => {
  it('sends nothing while all paths work', () => {
    const net = new Transports(3);
    expect(net.send(1)).to.deep.equal([2, 3]);
    net.run(60_000);
    expect(net.targeted.size).to.equal(0);
    expect(net.path(1, 3)).to.deep.equal({ nodeId: 3, broken: undefined, loss: 0, via: undefined });
  });

  it('relays only the direction that is broken', () => {
    const net = new Transports(3);
    net.cut('1>3', 30_000);
    expect([net.send(1), net.send(3)]).to.deep.equal([
      [2, 3],
      [1, 2],
    ]);
    expect(net.path(1, 3)).to.include({ broken: 'to', via: 2 });
    expect(net.path(3, 1)).to.include({ broken: 'from', via: undefined });
    expect(net.nodes.map(({ counters }) => counters['relaySent'])).to.deep.equal([4, 0, 0]);
    expect(net.nodes[2]!.links.payload).to.equal(net.nodes[1]!.links.payload);
  });

  it('sends a late token both ways, and delivers it once', () => {
    const net = new Transports(5);
    net.cut('1>3', 0);
    expect([net.send(1, 3), net.send(1, 3)]).to.deep.equal([[], []]);
    net.run(20);
    expect(net.send(1, 3)).to.deep.equal([3]);
    net.run(50);
    expect(net.path(1, 3).via).to.be.oneOf([2, 4, 5]);
  });

  it('returns to the direct path when that has been stable for 5 s', () => {
    const net = new Transports(3);
    for (let i = 0; i < 3; i++) {
      net.cut('1>3 3>1', i === 0 ? 5000 : 500)();
      net.run(4500);
      expect(net.path(1, 3)).to.include({ broken: 'both', via: 2 });
    }
    net.run(1500);
    expect(net.path(1, 3).via).to.equal(undefined);
    net.targeted.clear();
    net.run(5000);
    expect([net.path(1, 3).broken, net.targeted.size]).to.deep.equal([undefined, 0]);
  });

  it('takes one hop only', () => {
    const net = new Transports(4);
    net.cut('1>3 3>1 1>4 4>1 2>4 4>2');
    expect([net.send(1), net.send(2)]).to.deep.equal([
      [2, 3],
      [1, 3, 4],
    ]);
  });

  it('finds the one relay among 16 nodes', () => {
    const net = new Transports(16);
    const leaves = [...Array(16).keys()].filter((node) => node !== 11);
    net.fail({ kind: 'loss', probability: 1, from: leaves, to: leaves }, 2000);
    for (const node of leaves) expect(net.send(node + 1)).to.have.length(15);
  });

  for (const size of [8, 14]) {
    it(`finds a different single relay for each direction among ${size} nodes`, () => {
      for (let back = 4; back <= size; back += 2) {
        const net = new Transports(size);
        const allBut = (relay: number): number[] => [...Array(size).keys()].filter((node) => node !== relay - 1);
        net.fail({ kind: 'loss', probability: 1, from: allBut(3), to: [1] }, 0);
        net.fail({ kind: 'loss', probability: 1, from: allBut(back), to: [0] }, 0);
        for (const node of net.nodes) for (const nodeId of net.members) node.relay.suspect(nodeId);
        net.run(500);
        expect([net.path(1, 2).via, net.path(2, 1).via]).to.deep.equal([3, back]);
      }
    });
  }

  it('fragments to the MTU of the second hop', () => {
    const net = new Transports(3);
    net.fail({ kind: 'loss', probability: 1, minBytes: 1000, from: [1], to: [2] });
    net.cut('1>3 3>1');
    expect(net.send(1)).to.deep.equal([2, 3]);
  });

  it('does not take the messages of a restarted node for duplicates', () => {
    const net = new Transports(3);
    net.cut('1>3 3>1');
    for (let life = 0; life < 3; life++) {
      expect(net.send(1)).to.deep.equal([2, 3]);
      net.start(1);
      net.run(200);
    }
  });

  it('is not in force beside a member without it, which gets none of its packets', () => {
    const net = new Transports(4, [0, 1, 2]);
    net.cut('1>3 3>1 1>4');
    expect(net.send(1)).to.deep.equal([2]);
    expect(net.nodes[0]!.relayStatus!.obstacle).to.match(/^node 4 /);
    net.members = [1, 2, 3];
    net.run(2000);
    expect(net.send(1)).to.deep.equal([2, 3]);
    expect(net.targeted).to.have.keys([1, 2, 3]);
  });

  it('answers a probe after a restart without it', () => {
    const relay = [0, 1, 2];
    const net = new Transports(3, relay);
    relay.pop();
    net.start(3);
    net.nodes[0]!.relay.suspect(3);
    net.run(500);
    expect(net.targeted).to.have.keys([1, 3]);
    expect(net.send(1)).to.deep.equal([2, 3]);
  });

  it('stops at an obstacle', () => {
    const net = new Transports(3);
    net.cut('1>3 3>1');
    net.obstacle = 'the DLM';
    net.run(400);
    expect(net.send(1)).to.deep.equal([2]);
    expect(net.nodes[0]!.relayStatus).to.deep.equal({ isInForce: false, obstacle: 'the DLM' });
  });

  it('stops on all members while one of them has an obstacle', () => {
    const net = new Transports(4);
    net.cut('1>3 3>1');
    [net.obstacle, net.obstructed] = ['DRBD', 4];
    net.run(3000);
    expect(net.send(1)).to.deep.equal([2, 4]);
    expect(net.nodes.map(({ relayStatus }) => relayStatus!.isInForce)).to.deep.equal([false, false, false, false]);
    net.obstacle = undefined;
    net.run(3000);
    expect(net.send(1)).to.have.members([2, 3, 4]);
  });

  it('is not needed to tell loss from an outage', () => {
    const net = new Transports(3, []);
    net.cut('1>2')();
    net.fail({ kind: 'loss', probability: 0.3, to: [2] }, 0);
    // A few losses in a row take the link down, which clears its figure. One reading would therefore depend on the seed.
    const readings = Array.from({ length: 20 }, () => {
      net.run(1000);
      return { afterOutage: net.path(1, 2).loss, lossy: net.path(1, 3).loss };
    });
    expect(readings.filter(({ afterOutage }) => afterOutage !== 0)).to.deep.equal([]);
    expect(readings.filter(({ lossy }) => lossy > 0)).to.have.length.above(4);
  });
});
