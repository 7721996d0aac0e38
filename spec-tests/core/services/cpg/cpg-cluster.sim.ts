import { expect } from 'chai';
import * as fc from 'fast-check';
import { CsError, CsErrorCode } from '../../../../core/base/errors.js';
import { silentLogger } from '../../../../core/base/logger.js';
import { MessageView } from '../../../../core/base/message-view.js';
import type { ServiceRing } from '../../../../core/host/contract/service-ring.js';
import { RingFn } from '../../../../core/services/cpg/protocol.js';
import { CpgEngine } from '../../../../core/services/cpg/engine.js';
import {
  MessageReader,
  readEvent,
  type CpgEvent,
  type CpgMessageEvent,
} from '../../../../core/services/cpg/client/events.js';
import { FakeClient } from '../../../support/fake-client.js';
import { FakeCluster, seededRandom, type FakeNode, type Random } from '../../../support/ring-fake.js';
import { joinRequest, leaveRequest, listsRequest, multicastRequest, multicastsRequest } from './cpg-requests.js';
import { FakeClock } from '../../../support/fake-clock.js';

const NODES = [1, 2, 3, 4];
const GROUPS = ['a', 'b'];

interface Participant {
  readonly client: FakeClient;
  readonly node: FakeNode;
  readonly group: string;
  readonly sent: string[];
  /** It sends lists and reads them. */
  readonly lists: boolean;
  /** A request that waits for the ring, and everything behind it. */
  held?: Uint8Array | undefined;
  /** What the cluster may not deliver to it any more because its node has crashed or it has gone. */
  gone: boolean;
  left: boolean;
}

interface ProcessShown {
  readonly nodeId: number;
  readonly pid: number;
  readonly group: string;
}

/** A cluster of CPG engines that lives through random joins, leaves, multicasts, partitions, merges, crashes. */
class World {
  readonly cluster: FakeCluster;
  readonly participants: Participant[] = [];
  /** The process list behind each place of each ring's order, as the first node that got there had it. */
  readonly lists = new Map<string, string>();
  compared = 0;
  private serial = 0;

  /** @param released some nodes are of the release before lists of messages, and the others' clients send such lists */
  constructor(
    readonly random: Random,
    readonly released = false,
  ) {
    this.cluster = new FakeCluster({ nodes: NODES, random, queueLimit: 8 });
    for (const node of this.cluster.nodes) this.equip(node);
    this.cluster.reform(...NODES.map((id) => [id]));
  }

  engine(node: FakeNode): CpgEngine {
    return node.engines.get(2) as CpgEngine;
  }

  /** Sorted: where one process is in two groups, their order is that of arrival, which nodes need not share. */
  processes(node: FakeNode): string[] {
    const { processes } = this.engine(node).dump() as { processes: ProcessShown[] };
    return processes.map(({ group, nodeId, pid }) => `${group} ${nodeId} ${pid}`).sort();
  }

  act(): void {
    const { random } = this;
    const present = this.participants.filter(({ gone, left }) => !gone && !left);
    const someone = present[random(present.length || 1)];
    switch (random(14)) {
      case 0:
      case 1:
        this.join();
        break;
      case 2:
        if (someone?.held === undefined && someone?.client.ask(leaveRequest(someone.group, someone.client.pid)) === 1)
          someone.left = true;
        break;
      case 3:
        if (someone) {
          someone.gone = true;
          someone.client.disconnect();
        }
        break;
      case 4:
        this.repartition();
        break;
      case 5:
        if (random(3) === 0) this.crash();
        break;
      default:
        if (someone) this.multicast(someone);
        break;
    }
    this.cluster.run(random(30));
  }

  /** Everybody in one ring, everything delivered. */
  heal(): void {
    this.cluster.reform(NODES);
    this.settle();
  }

  /** Everything is delivered, also what had to wait for room. */
  settle(): void {
    do {
      this.cluster.settle();
      for (const participant of this.participants) this.offer(participant);
    } while (this.participants.some(({ held }) => held !== undefined));
    this.cluster.settle();
  }

  events({ client }: Pick<Participant, 'client'>): CpgEvent[] {
    return eventsOf(client);
  }

  private equip(node: FakeNode): void {
    const isReleased = this.released && this.random(3) === 0;
    node.add(
      isReleased
        ? releasedEngine(node)
        : new CpgEngine({ clock: new FakeClock(), ring: node.ringOf(2), logger: silentLogger }),
    );
    node.passed = (ring, position) => {
      if (node.synchronizing) return;
      const list = this.processes(node).join();
      const key = `${ring} ${position}`;
      const other = this.lists.get(key);
      if (other !== undefined) {
        this.compared++;
        expect(list, `node ${node.id} at ${key}`).to.equal(other);
      }
      this.lists.set(key, list);
    };
  }

  private join(): void {
    const node = this.cluster.nodes[this.random(NODES.length)]!;
    const group = GROUPS[this.random(GROUPS.length)]!;
    const serial = ++this.serial;
    const client = new FakeClient(this.engine(node), serial, serial);
    // Some processes have the same pid as one that was there before.
    const pid = this.random(4) === 0 ? 1 + this.random(serial) : serial;
    if (client.ask(joinRequest(group, pid, this.random(2))) !== 1) return;
    Object.assign(client, { pid });
    const lists = this.released && this.engine(node).messages.length > RingFn.MULTICASTS && this.random(4) > 0;
    if (lists) client.request(listsRequest());
    this.participants.push({ client, node, group, sent: [], lists, gone: false, left: false });
  }

  multicast(participant: Participant): void {
    const { client, sent, lists } = participant;
    if (participant.held !== undefined || !this.isOpen(participant)) return this.offer(participant);
    const count = lists ? 1 + this.random(4) : 1;
    const texts = Array.from({ length: count }, (_, i) => `${client.id}:${sent.length + i}`);
    sent.push(...texts);
    const messages = texts.map((text) => new TextEncoder().encode(text));
    participant.held = lists && this.random(5) > 0 ? multicastsRequest(messages) : multicastRequest(messages[0]!);
    if (count > 1 && participant.held.length === multicastRequest(messages[0]!).length) sent.length -= count - 1;
    this.offer(participant);
  }

  /** Shows the engine the request that waits, as a host does for requests without an answer. */
  private offer(participant: Participant): void {
    if (participant.gone) participant.held = undefined;
    if (participant.held === undefined || !this.isOpen(participant)) return;
    try {
      participant.client.request(participant.held);
      participant.held = undefined;
    } catch (thrown) {
      if (!(thrown instanceof CsError) || thrown.code !== CsErrorCode.ERR_TRY_AGAIN) throw thrown;
    }
  }

  private isOpen({ node }: Participant): boolean {
    return !node.synchronizing && node.ringOf(2).canMulticast(0);
  }

  private repartition(): void {
    const parts: number[][] = [[], [], []];
    for (const node of this.cluster.nodes) if (node.alive) parts[this.random(3)]!.push(node.id);
    this.cluster.reform(...parts.filter((ids) => ids.length > 0));
  }

  private crash(): void {
    const alive = this.cluster.nodes.filter(({ alive }) => alive);
    const victim = alive[this.random(alive.length)]!;
    for (const participant of this.participants) if (participant.node === victim) participant.gone = true;
    const rings = new Map<unknown, number[]>();
    for (const node of alive) {
      if (node !== victim) rings.set(node.ring, [...(rings.get(node.ring) ?? []), node.id]);
    }
    const fresh = this.cluster.restart(victim.id);
    this.equip(fresh);
    this.cluster.reform(...rings.values(), [fresh.id]);
  }
}

/** As in the release before lists: it has no message of that kind, and says nothing of it. */
function releasedEngine(node: FakeNode): CpgEngine {
  const ring = node.ringOf(2);
  const multicast: ServiceRing['multicast'] = (fn, parts, guarantee) => {
    if (fn !== RingFn.DOWNLIST) return ring.multicast(fn, parts, guarantee);
    return ring.multicast(fn, [new Uint8Array(Buffer.concat(parts)).fill(0, 12, 16)], guarantee);
  };
  const older = Object.create(ring, { multicast: { value: multicast } }) as ServiceRing;
  const engine = new CpgEngine({ clock: new FakeClock(), ring: older, logger: silentLogger });
  return Object.assign(engine, { messages: engine.messages.slice(0, RingFn.MULTICASTS) });
}

function eventsOf(client: FakeClient): CpgEvent[] {
  const reader = new MessageReader();
  return client.events.flatMap((bytes) => reader.read(MessageView.over(bytes)) ?? (readEvent(bytes) as CpgEvent));
}

describe('CPG on several nodes', () => {
  it('has the same members at the same place of the order on every node, whatever happens', async () => {
    let compared = 0;
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const world = new World(seededRandom(seed));
        for (let i = 0; i < 60; i++) world.act();
        world.heal();
        compared += world.compared;

        const lists = world.cluster.nodes.map((node) => world.processes(node).join());
        expect(new Set(lists), 'process lists after healing').to.have.length(1);
        const alive = world.participants.filter(({ gone, left }) => !gone && !left);
        const expected = alive.map(({ client, node, group }) => `${group} ${node.id} ${client.pid}`).sort();
        expect(world.processes(world.cluster.nodes[0]!)).to.deep.equal(expected);
        for (const node of world.cluster.nodes) expect(world.engine(node).refusals.count).to.equal(0);
      }),
      { numRuns: 150 },
    );
    expect(compared).to.be.greaterThan(0);
  });

  it('tells each member what its list says: joined and left make one membership from the one before', async () => {
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const world = new World(seededRandom(seed));
        for (let i = 0; i < 60; i++) world.act();
        world.heal();
        for (const participant of world.participants) {
          let view: string[] | undefined;
          for (const event of world.events(participant)) {
            if (event.kind !== 'membership') continue;
            const name = ({ nodeId, pid }: { nodeId: number; pid: number }): string => `${nodeId}/${pid}`;
            const members = event.members.map(name);
            expect(new Set(members)).to.have.length(members.length);
            if (view) {
              const joined = event.joined.map(name);
              const left = event.left.map(name);
              const next = view.filter((member) => !left.includes(member)).concat(joined);
              expect(members.toSorted()).to.deep.equal(next.toSorted());
              expect(joined.length + left.length).to.be.greaterThan(0);
            }
            view = members;
          }
        }
      }),
      { numRuns: 100 },
    );
  });

  it('delivers each message of a member once to itself, in the order it was sent', async () => {
    let messages = 0;
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const world = new World(seededRandom(seed));
        for (let i = 0; i < 60; i++) world.act();
        world.heal();
        for (const participant of world.participants) {
          const { client, sent, gone } = participant;
          const own: string[] = [];
          for (const event of world.events(participant)) {
            if (event.kind !== 'message') continue;
            const text = Buffer.from(event.data).toString();
            if (text.startsWith(`${client.id}:`)) own.push(text);
          }
          expect(new Set(own)).to.have.length(own.length);
          expect(own).to.deep.equal(sent.slice(0, own.length));
          if (!gone) expect(own).to.deep.equal(sent);
          messages += own.length;
        }
      }),
      { numRuns: 100 },
    );
    expect(messages).to.be.greaterThan(0);
  });

  it('does the same where clients send lists, and nodes without them, as Corosync, come and go', async () => {
    let messages = 0;
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const world = new World(seededRandom(seed), true);
        for (let i = 0; i < 120; i++) world.act();
        world.heal();
        for (const participant of world.participants) {
          const { client, sent, gone } = participant;
          const own: string[] = [];
          // From others too nothing comes twice, or late.
          const last = new Map<string, number>();
          for (const event of world.events(participant)) {
            if (event.kind !== 'message') continue;
            const text = Buffer.from(event.data).toString();
            const [sender, number] = text.split(':') as [string, string];
            expect(Number(number), text).to.be.greaterThan(last.get(sender) ?? -1);
            last.set(sender, Number(number));
            if (sender === String(client.id)) own.push(text);
          }
          expect(own).to.deep.equal(sent.slice(0, own.length));
          if (!gone) expect(own).to.deep.equal(sent);
          messages += own.length;
        }
        for (const node of world.cluster.nodes) expect(world.engine(node).refusals.count).to.equal(0);
      }),
      { numRuns: 100 },
    );
    expect(messages).to.be.greaterThan(0);
  });

  it('delivers what was queued as lists to a member on a node without them that joins the ring', async () => {
    let listed = 0;
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const random = seededRandom(seed);
        const world = new World(random);
        const { cluster } = world;
        const older = cluster.node(4);
        older.add(releasedEngine(older));
        cluster.reform([1, 2, 3], [4]);
        cluster.settle();
        const members = NODES.map((id) => {
          const client = new FakeClient(world.engine(cluster.node(id)), id, 100 + id);
          expect(client.ask(joinRequest('a', client.pid))).to.equal(1);
          const lists = id !== 4 && random(4) > 0;
          if (lists) client.request(listsRequest());
          return { client, node: cluster.node(id), group: 'a', sent: [], lists, gone: false, left: false };
        });
        world.participants.push(...members);
        cluster.settle();
        for (let i = 0; i < 60; i++) {
          world.multicast(members[random(NODES.length)]!);
          if (i === 20 || random(30) === 0) cluster.reform(NODES);
          cluster.run(random(6));
        }
        world.settle();
        // From the change that brought them together on.
        const logs = members.map(({ client }) => {
          const events = eventsOf(client);
          const met = events.findIndex((event) => event.kind === 'membership' && event.members.length === NODES.length);
          expect(met).to.be.greaterThan(0);
          return events
            .slice(met + 1)
            .map((event) => (event.kind === 'message' ? Buffer.from(event.data).toString() : event.kind));
        });
        for (const log of logs) expect(log).to.deep.equal(logs[0]);
        for (const { client, sent } of members.slice(0, 3)) {
          const own = eventsOf(client).filter((event) => event.kind === 'message' && event.sender.pid === client.pid);
          expect(own.map((event) => Buffer.from((event as CpgMessageEvent).data).toString())).to.deep.equal(sent);
        }
        listed += cluster.node(1).history.filter((entry) => /^\d+ 07000200/.test(entry)).length;
      }),
      { numRuns: 100 },
    );
    expect(listed).to.be.greaterThan(0);
  });

  it('delivers the same messages and changes in the same order to members that were there all along', async () => {
    let compared = 0;
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const random = seededRandom(seed);
        const world = new World(random);
        world.cluster.reform(NODES);
        world.cluster.settle();
        const watchers = NODES.map((id, index) => {
          const client = new FakeClient(world.engine(world.cluster.node(id)), 100_000 + index);
          expect(client.ask(joinRequest('a', client.pid))).to.equal(1);
          return client;
        });
        world.cluster.settle();
        for (const watcher of watchers) watcher.events.length = 0;
        for (let i = 0; i < 60; i++) {
          // Nobody crashes and nothing parts: all of them see the same.
          const { participants } = world;
          const choice = random(5);
          const someone = participants[random(participants.length || 1)];
          if (choice === 0 || !someone) {
            const node = world.cluster.nodes[random(NODES.length)]!;
            const client = new FakeClient(world.engine(node), i + 1, i + 1);
            if (client.ask(joinRequest('a', client.pid)) === 1) {
              participants.push({ client, node, group: 'a', sent: [], lists: false, gone: false, left: false });
            }
          } else if (choice === 1 && !someone.gone) {
            someone.gone = true;
            someone.client.disconnect();
          } else if (!someone.gone) world.multicast(someone);
          if (random(8) === 0) world.cluster.reform(NODES);
          world.cluster.run(random(20));
        }
        world.settle();
        const logs = watchers.map(({ events }) => events.map((bytes) => Buffer.from(bytes).toString('hex')));
        for (const log of logs) expect(log).to.deep.equal(logs[0]);
        compared += logs[0]!.length;
      }),
      { numRuns: 100 },
    );
    expect(compared).to.be.greaterThan(0);
  });
});
