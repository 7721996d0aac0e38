import { expect } from 'chai';
import { Guarantee, formatRingId, type Configuration, type Ring, type RingGroup } from '../../../core/base/ring.js';
import type { RingExtensionName } from '../../../core/host/contract/service-ring.js';
import type { ServiceEngine } from '../../../core/host/contract/service-engine.js';
import { ServiceHost } from '../../../core/host/service-host.js';
import { silentLogger } from '../../../core/base/logger.js';
import type { Clock } from '../../../core/base/clock.js';
import { MemoryStore } from './cluster.js';
import { notingPlugin } from './plugins.js';

/** Nodes 1, 2 and 3 of a ring implementation, on virtual time. */
export interface RingFixture {
  /** The node's ring, not started before `start`. */
  ring(nodeId: number): Ring;
  clock(nodeId: number): Clock;
  start(): void;
  crash(nodeId: number): void;
  /** Cuts these nodes off from the others; without arguments, repairs the network. */
  isolate(...nodeIds: number[]): void;
  /** Advances time to the next event; false: none is left. */
  step(): boolean;
}

export const NODE_IDS = [1, 2, 3];
const MAX_STEPS = 200_000;
const text = (value: string): Uint8Array[] => [Buffer.from(value)];

/** Notes what one node's ring delivers, and ends each synchronization as soon as the ring lets it. */
class Member {
  readonly group: RingGroup;
  readonly events: string[] = [];
  readonly messages: string[] = [];
  configuration: Configuration | undefined;
  isSynchronized = false;
  holdsSynchronization = false;
  onMessage = (): void => undefined;

  constructor(readonly ring: Ring) {
    this.group = ring.join('a', (message, sender) => {
      const line = `${sender}:${Buffer.from(message.copy(0, message.length)).toString('latin1')}`;
      this.messages.push(line);
      this.events.push(line);
      this.onMessage();
    });
    // A barrier, as in core/host/sync: a member ends synchronization when every member has sent one.
    let barriers = 0;
    const sync = ring.join('sync', () => {
      if (++barriers === this.configuration!.members.length && !this.holdsSynchronization) this.synchronized();
    });
    ring.onConfiguration((configuration) => {
      const { kind, members, left, joined } = configuration;
      this.events.push(`${kind} [${members.join()}] left [${left.join()}] joined [${joined.join()}]`);
      this.isSynchronized = false;
      if (kind !== 'regular') return;
      this.configuration = configuration;
      barriers = 0;
      ring.afterToken(() => {
        if (this.configuration !== configuration) return false;
        if (!sync.multicast(text('barrier'), Guarantee.AGREED)) return true;
        ring.synchronizationSent();
        return false;
      });
    });
  }

  synchronized(): void {
    this.isSynchronized = true;
    this.ring.synchronized();
  }

  send(value: string, guarantee: Guarantee = Guarantee.AGREED): void {
    expect(this.group.multicast(text(value), guarantee), `node ${this.ring.nodeId} takes "${value}"`).to.equal(true);
  }
}

/** The conformance suite of `Ring`. `extensions`: those that the implementation claims; each is tested. */
export function describeRingContract(name: string, make: () => RingFixture, extensions: RingExtensionName[]): void {
  describe(`the ring contract: ${name}`, () => {
    let fixture: RingFixture;
    let members: Member[];
    let [one, two, three] = [] as unknown as [Member, Member, Member];

    function until(done: () => boolean): void {
      for (let steps = 0; !done(); steps++) {
        if (steps === MAX_STEPS || !fixture.step()) expect.fail(`never: ${String(done)}`);
      }
    }
    const formed = (...some: Member[]): void =>
      until(() =>
        some.every((member) => member.isSynchronized && member.configuration!.members.length === some.length),
      );
    const delivered = (count: number, some = members): void =>
      until(() => some.every(({ messages }) => messages.length >= count));
    const extension = (which: RingExtensionName, title: string, test: () => void): void => {
      if (extensions.includes(which)) it(`${which}: ${title}`, test);
    };

    describe('by itself', () => {
      beforeEach(() => {
        fixture = make();
        members = NODE_IDS.map((nodeId) => new Member(fixture.ring(nodeId)));
        [one, two, three] = members as [Member, Member, Member];
        fixture.start();
        formed(...members);
        for (const { events } of members) events.length = 0;
      });

      it('has exactly the extensions that it claims', () => {
        expect(Object.keys(one.ring.extensions)).to.have.members(extensions);
      });

      it('gives all members the same configuration, with node ids in ascending order', () => {
        expect(new Set(members.map(({ configuration }) => formatRingId(configuration!.ringId))).size).to.equal(1);
        for (const { configuration } of members) expect(configuration!.members).to.deep.equal(NODE_IDS);
      });

      it("delivers each message once to all, the sender too, in one order that keeps each sender's", () => {
        const values = Array.from({ length: 40 }, (_, i) => `${i}`.padEnd(i * 150, '.'));
        for (const value of values) for (const member of members) member.send(value);
        delivered(120);
        for (const { messages } of members) expect(messages).to.deep.equal(one.messages);
        for (const id of NODE_IDS) {
          expect(one.messages.filter((line) => line[0] === `${id}`)).to.deep.equal(values.map((v) => `${id}:${v}`));
        }
      });

      it('copies and joins the parts before multicast returns, and delivers later', () => {
        const parts = [Buffer.from('ab'), Buffer.from('cd')];
        one.group.multicast(parts, Guarantee.AGREED);
        expect(one.messages).to.deep.equal([]);
        for (const part of parts) part.fill(0);
        delivered(1);
        expect(two.messages).to.deep.equal(['1:abcd']);
      });

      it('refuses messages when its queue is full, takes them again after a token, and loses none', () => {
        const body = text('x'.repeat(1000));
        expect(one.ring.hasEnoughQueued).to.equal(false);
        let taken = 0;
        for (; one.ring.canMulticast(1000); taken++) expect(one.group.multicast(body, 0)).to.equal(true);
        expect(one.ring.hasEnoughQueued).to.equal(true);
        while (one.group.multicast(body, 0)) taken++;
        let isTaken = false;
        one.ring.afterToken(() => !(isTaken = one.group.multicast(text('last'), 0)));
        until(() => isTaken && two.messages.at(-1) === '1:last');
        expect(two.messages).to.have.length(taken + 1);
      });

      it('calls an afterToken listener until it returns false', () => {
        let [calls, others] = [0, 0];
        one.ring.afterToken(() => ++calls < 3);
        one.ring.afterToken(() => ++others < 6);
        until(() => others === 6);
        expect(calls).to.equal(3);
      });

      it('reports a crash in a transitional and a regular configuration, at the same place in the order', () => {
        for (const member of members) member.send('before');
        delivered(1, [one]);
        fixture.crash(3);
        formed(one, two);
        expect(one.events).to.deep.equal(two.events);
        expect(one.events.filter((event) => event.includes('['))).to.deep.equal([
          'transitional [1,2] left [3] joined []',
          'regular [1,2] left [] joined []',
        ]);
        expect(one.messages).to.include.members(['1:before', '2:before']);
      });

      it('keeps the sides of a partition apart, and merges them into a ring with a higher number', () => {
        fixture.isolate(3);
        formed(one, two);
        formed(three);
        const { seq } = one.configuration!.ringId;
        three.send('alone');
        delivered(1, [three]);
        fixture.isolate();
        formed(...members);
        expect(one.messages).to.deep.equal([]);
        expect(one.events.at(-1)).to.equal('regular [1,2,3] left [] joined [3]');
        expect(one.configuration!.ringId.seq).to.be.above(seq);
      });

      it('re-forms with the same members, and holds messages back until synchronized', () => {
        one.holdsSynchronization = true;
        two.ring.reform();
        until(() => one.events.length === 2 && two.isSynchronized);
        expect(one.events[1]).to.equal('regular [1,2,3] left [] joined []');
        const isTaken = one.group.multicast(text('held'), 0);
        let turns = 0;
        one.ring.afterToken(() => ++turns < 10);
        until(() => turns === 10);
        expect(two.messages).to.deep.equal([]);
        one.synchronized();
        if (!isTaken) one.send('held');
        delivered(1);
        expect(two.messages).to.deep.equal(['1:held']);
      });

      for (const [guarantee, title, expected] of [
        [Guarantee.AGREED, 'an agreed message', ['1:cut', 'transitional', 'regular']],
        [Guarantee.SAFE, 'a safe message', ['transitional', '1:cut', 'regular']],
      ] as const) {
        extension('safeDelivery', `a sender cut off right after ${title} delivers ${expected.join(', ')}`, () => {
          let hasLeft = false;
          one.send('cut', guarantee);
          one.ring.afterToken(() => !(hasLeft = true));
          until(() => hasLeft);
          fixture.isolate(1);
          formed(one);
          expect(one.events.map((event) => event.split(' ')[0])).to.deep.equal(expected);
        });
      }

      extension('membershipHints', 'reports the loss of the ring before the next configuration', () => {
        one.ring.extensions.membershipHints?.onRingLeft((survivors) => one.events.push(`hint ${survivors.join()}`));
        fixture.isolate(1);
        formed(one);
        expect(one.events[0]).to.match(/^hint 1/);
      });

      extension('proxySend', 'delivers with the other node as the sender, and withdraws what is queued', () => {
        const proxy = one.ring.extensions.proxySend;
        expect(proxy?.group('a').multicastAs(77, text('far'), 0)).to.equal(true);
        delivered(1);
        expect(three.messages).to.deep.equal(['77:far']);
        proxy?.group('a').multicastAs(77, text('withdrawn'), 0);
        one.ring.onConfiguration(({ kind }) => kind === 'regular' && proxy?.withdraw());
        one.ring.reform();
        until(() => one.events.length === 3);
        formed(...members);
        one.send('own');
        delivered(2);
        expect(three.messages).to.deep.equal(['77:far', '1:own']);
      });

      extension('orderPosition', 'gives a message the same position on all members, which becomes safe', () => {
        const seen: (number | undefined)[] = [];
        const position = ({ ring }: Member) => ring.extensions.orderPosition?.position;
        const before = position(one)!.highDelivered;
        for (const member of members) member.onMessage = () => void seen.push(position(member)?.highDelivered);
        two.send('where');
        delivered(1);
        expect(seen).to.deep.equal([before + 1, before + 1, before + 1]);
        until(() => position(one)!.safeThrough > before);
      });

      extension('contact', 'bounds when a node that was cut off last confirmed its ring, until a node joins', () => {
        const [near, far] = [one.ring.extensions.contact!, three.ring.extensions.contact!];
        const began = fixture.clock(3).now();
        until(() => far.confirmedAt() > began);
        fixture.isolate(3);
        const cutAt = fixture.clock(3).now();
        let confirmedAt = far.confirmedAt();
        until(() => {
          if (three.configuration!.members.length === 3) confirmedAt = far.confirmedAt();
          return one.configuration!.members.length === 2;
        });
        expect(near.lastConfirmedBy(3)).to.be.within(confirmedAt, cutAt + near.timeoutMs / 4);
        expect([near.lastConfirmedBy(2), near.hasEnded(3)]).to.deep.equal([Infinity, false]);
        fixture.crash(2);
        formed(one);
        expect(near.lastConfirmedBy(2)).to.be.below(fixture.clock(1).now());
        fixture.isolate();
        formed(one, three);
        expect(near.lastConfirmedBy(2)).to.equal(Infinity);
      });

      extension(
        'readBarrier',
        'waits for a safe message that another member has delivered, and ends with a cut',
        () => {
          const barrier = three.ring.extensions.readBarrier!;
          until(() => barrier.isMembershipConfirmed);
          let seen: readonly string[] | undefined;
          one.onMessage = () => barrier.afterReceived(() => (seen = [...three.messages]));
          one.send('safe', 1);
          until(() => seen !== undefined);
          expect(seen).to.deep.equal(['1:safe']);
          fixture.isolate(3);
          until(() => !barrier.isMembershipConfirmed);
          expect(one.configuration!.members).to.have.length(3);
        },
      );

      extension('appendInPlace', 'extends only the last message, and only until it has left', () => {
        const appender = one.ring.extensions.appendInPlace!.group('a');
        one.send('opens a frame');
        one.send('\x04\0\0\0');
        const first = appender.lastMessage;
        expect(appender.lengthen(first, text('ab'), 0)).to.equal(true);
        one.send('\x04\0\0\0');
        expect(appender.lengthen(first, text('no'), 0)).to.equal(false);
        delivered(3);
        expect(appender.lengthen(appender.lastMessage, text('no'), 0)).to.equal(false);
        expect(two.messages.slice(1)).to.deep.equal(['1:\x06\0\0\0ab', '1:\x04\0\0\0']);
      });
    });

    describe('with only its required part, under ServiceHost', () => {
      let hosts: ServiceHost[];

      beforeEach(() => {
        fixture = make();
        hosts = NODE_IDS.map((nodeId) => {
          const ring = fixture.ring(nodeId);
          return new ServiceHost({
            ring: new Proxy(ring, { get: (_, key) => (key === 'extensions' ? {} : Reflect.get(ring, key)) }),
            identity: { nodeId },
            clock: fixture.clock(nodeId),
            entropy: { below: () => 0 },
            store: new MemoryStore(),
            loggerOf: () => silentLogger,
            littleEndian: true,
          });
        });
      });

      it('synchronizes and runs a service, and refuses safe delivery instead of weakening it', () => {
        const { plugin, engines } = notingPlugin('notes', 40);
        for (const host of hosts) host.plugins.load([{ plugin }]);
        fixture.start();
        for (const host of hosts) host.start();
        until(() => engines.every(({ notes }) => notes.at(-3)?.endsWith('of 1,2,3') && notes.at(-1) === 'activate'));
        until(() => hosts.every(({ router }) => !router.synchronizing));
        engines[1]!.say('hello');
        until(() => engines.every(({ notes }) => notes.at(-1) === 'message 2 hello'));
        expect(() => engines[0]!.context.ring.multicast(0, [], Guarantee.SAFE)).to.throw(/no extension "safeDelivery"/);
      });

      it('does not load a plugin that requires an extension', () => {
        const create = (): ServiceEngine => expect.fail('the engine is made');
        const plugin = { ...notingPlugin('notes', 40).plugin, ringExtensions: ['proxySend' as const], create };
        expect(() => hosts[0]!.plugins.load([{ plugin }])).to.throw(/requires the ring extension "proxySend".*none/);
      });
    });
  });
}
