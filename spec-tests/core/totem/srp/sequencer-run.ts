import { Guarantee } from '../../../../core/base/ring.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { DistantRings, type Datagram } from './distant-rings.js';
import type { ServiceRunResult } from '../../../system/sim/cluster-run.js';

const Property = {
  HOPS: 'sequencer: a message takes no more hops and packets than the manual says',
  ORDER: 'sequencer: extended virtual synchrony holds',
  TOKEN: 'sequencer: the token keeps its jobs',
} as const;

const { AGREED, SAFE } = Guarantee;
const PARAMETERS = { tokenOnDemand: true, tokenMs: 500, tokenRetransmitMs: 120, holdMs: 90, consensusMs: 600 };

/** Seed n runs the episode at position n, and all later seeds run `randomFaults`. */
export const SEQUENCER_EPISODES = [
  { name: 'anySender', size: 3, hopMs: 8 },
  { name: 'anySender', size: 5, hopMs: 0.25 },
  { name: 'anySender', size: 8, hopMs: 2 },
  { name: 'anySender', size: 16, hopMs: 2 },
  { name: 'loneSender', size: 5, hopMs: 0.25 },
  { name: 'distantMember', size: 3, hopMs: 1 },
  { name: 'load', size: 5, hopMs: 0.25 },
  { name: 'lostFrames', size: 5, hopMs: 1 },
  { name: 'tokenJobs', size: 3, hopMs: 2 },
  { name: 'failureAtEachStep', size: 3, hopMs: 4 },
  { name: 'waitingSender', size: 3, hopMs: 0.25 },
] as const;

/** The rules of the sequencer (core/totem/README.md), on rings without services. */
class SequencerRun {
  readonly violations: { property: string; text: string }[] = [];
  private readonly random: Random;
  private readonly ids: number[];
  private readonly rings: DistantRings;

  constructor(seed: number, size: number, hopMs: number) {
    this.random = new Random(seed, 'sequencer');
    this.ids = Array.from({ length: size }, (_, i) => i + 1);
    const [firstSeq, firstTokenSeq] = [2 ** 32 - this.random.between(1, 60), 2 ** 32 - 3];
    this.rings = new DistantRings(this.ids, { parameters: PARAMETERS, slots: 512, firstSeq, firstTokenSeq });
    this.rings.hopMs = hopMs;
  }

  play(episode: (typeof SEQUENCER_EPISODES)[number]['name'] | 'randomFaults'): ServiceRunResult {
    try {
      this.heal();
      this[episode]();
      this.heal();
      for (const text of this.rings.violations()) this.check(false, Property.ORDER, text);
      for (const id of this.ids) this.checkSenderOrder(id);
    } catch (error) {
      this.check(false, Property.ORDER, String(error));
    }
    return this;
  }

  /** The pauses differ, so that messages meet the token at every point of its way. */
  private anySender(): void {
    const { rings, ids, random } = this;
    const kinds = this.record();
    for (const id of [...ids, ...random.shuffled(ids), ...random.shuffled(ids)]) {
      this.takes(3, [rings.send(id)]);
      rings.run(random.below(ids.length) * rings.hopMs);
      const safe = rings.send(id, SAFE);
      this.takes(4, [safe], [id]);
      this.takes(1, [safe]);
    }
    const [requests, grants] = [count(kinds, 'REQUEST'), 6 * ids.length];
    this.check(requests <= grants, Property.HOPS, `${requests} requests for ${grants} messages`);
    for (let i = 0; i < 4; i++) {
      rings.run(50);
      this.takes(
        3,
        ids.map((id) => rings.send(id)),
      );
    }
    // The second message does not wait for the grant of the first.
    const first = rings.send(this.other(1));
    rings.hop();
    this.takes(3, [first, rings.send(this.other(1))]);
  }

  private loneSender(): void {
    const { rings } = this;
    for (const id of [2, 4]) {
      for (let i = 0; i < 20; i++) this.takes(3, [rings.send(id)]);
      this.takes(1, [rings.send(id)]);
    }
    const kinds = this.record();
    for (let i = 0; i < 40; i++) {
      const previous = rings.sent.get(4)!.at(-1)!;
      this.takes(2, [rings.send(4, SAFE)], [4]);
      this.takes(0, [previous]);
    }
    this.takes(16, rings.sent.get(4)!);
    const announcements = count(kinds, 'ANNOUNCEMENT') / 4;
    this.check(announcements < 20, Property.HOPS, `${announcements} announcements in a row of 40`);
    const rotations = count(kinds, 'ORF_TOKEN') / 5;
    this.check(rotations <= 3, Property.HOPS, `${rotations} rotations in a row of 40`);
    rings.run(20);
    kinds.length = 0;
    for (let i = 0; i < 10; i++) this.takes(1, [rings.send(4)]);
    this.check(kinds.includes('ORF_TOKEN'), Property.TOKEN, 'no rotation follows a row without acknowledgements');
    this.nearlyMoveTo(1);
    rings.send(1);
    rings.hop();
    this.takes(4, [rings.send(3)]);
  }

  /** The sender's program waits until each message is delivered on the other nodes, and learns that outside the ring. */
  private waitingSender(): void {
    const { rings } = this;
    const hops = Array.from({ length: 900 }, () => this.hopsOf([rings.send(2, SAFE)]));
    const late = hops.slice(400).filter((taken) => taken > 3).length;
    this.check(late < 5, Property.HOPS, `${late} of 500 awaited safe messages take more than 3 hops`);
    const row = (): void => {
      for (let i = 0; i < 300; i++) this.takes(2, [rings.send(2, SAFE)], [2]);
      rings.run(20);
    };
    row();
    row();
    const kinds = this.record();
    row();
    const announcements = count(kinds, 'ANNOUNCEMENT') / 2;
    this.check(announcements < 50, Property.HOPS, `${announcements} announcements in a later row of 300`);
  }

  private distantMember(): void {
    const { rings } = this;
    rings.route = ({ from, to }) => [from === 3 || to === 3 ? 10 : 1];
    for (let i = 0; i < 300; i++) this.takes(70, [rings.send(3)]);
    const measured = this.ids.map((id) => rings.nodes.get(1)!.ring.contact.roundTripMs(id)).join();
    this.check(measured === '0,2,20', Property.HOPS, `node 1 measures round trips of ${measured} ms`);
    for (let i = 0; i < 30; i++) {
      for (const id of [1, 2]) this.takes(i < 15 ? 40 : 3, [rings.send(id)], [1, 2]);
      this.takes(30, [rings.send(3)]);
    }
  }

  private load(): void {
    const { rings, ids } = this;
    const endsLight = (): void => {
      rings.run(85);
      this.check(rings.nodes.get(1)!.state.isSequenced, Property.HOPS, 'the token numbers after the load has ended');
      for (const id of ids) this.takes(3, [rings.send(id)]);
    };
    let kinds = this.record();
    for (let i = 0; i < 800; i++) {
      if (i === 200) kinds = this.record();
      rings.send(this.random.pick(ids));
      rings.hop();
    }
    this.check(!kinds.includes('GRANT'), Property.HOPS, `${count(kinds, 'GRANT')} grants under load`);
    endsLight();
    kinds = this.record();
    const sender = this.sequencer;
    const burst = Array.from({ length: 40 }, () => rings.send(sender));
    rings.hop();
    this.check(count(kinds, 'MCAST') <= 17 * 4, Property.TOKEN, 'a burst exceeds max_messages');
    this.takes(25, burst);
    endsLight();
    for (let i = 0; i < 50; i++) {
      if (i === 20) kinds = this.record();
      for (const id of ids) rings.send(id, SAFE);
      rings.run(5);
    }
    this.check(!kinds.includes('ACK'), Property.HOPS, `${count(kinds, 'ACK')} acknowledgements under load`);
    endsLight();
  }

  private lostFrames(): void {
    const { rings } = this;
    const ringId = rings.nodes.get(1)!.state.ringText;
    const lose = (lost: Datagram['kind'], times: number): void => {
      rings.run(200);
      rings.route = ({ kind }) => (kind === lost && times-- > 0 ? [] : [1]);
    };
    for (const id of [...this.ids, ...this.ids, ...this.ids]) this.takes(3, [rings.send(id)]);
    const cases = [
      ['REQUEST', 1, 11],
      ['GRANT', 1, 11],
      ['MCAST', 1, 50],
      ['ACK', Infinity, 25],
      ['ANNOUNCEMENT', Infinity, 25],
      ['GRANT', Infinity, 20],
      ['REQUEST', Infinity, 45],
    ] as const;
    for (const [i, [kind, times, hops]] of cases.entries()) {
      lose(kind, times);
      const { ring } = rings.nodes.get(this.other(2 + (i % 2)))!;
      const before = ring.statistics.messagesSent;
      this.takes(hops, [rings.send(ring.nodeId, SAFE)], this.ids, `without ${times} ${kind}`);
      this.check(ring.statistics.messagesSent === before + 1, Property.HOPS, 'a repeated request gets new numbers');
    }
    lose('GRANT', 0);
    const next = this.other(2);
    this.nearlyMoveTo(next);
    lose('GRANT', Infinity);
    this.takes(15, [rings.send(next)], this.ids, 'with a lost move');
    // The grant of the second frame overtakes that of the first.
    lose('GRANT', 1);
    const sender = this.other(2);
    const first = rings.send(sender);
    rings.hop();
    this.takes(30, [first, rings.send(sender)], this.ids, 'with grants out of order');
    for (const id of this.ids) {
      rings.route = ({ kind, to }) => (kind === 'MCAST' && to === id ? [] : [1]);
      const safe = rings.send((id % 5) + 1, SAFE);
      rings.run(20);
      this.check(!this.ids.some((node) => this.has(node, safe)), Property.ORDER, `${safe} is safe without node ${id}`);
      this.heal();
    }
    this.check(rings.nodes.get(1)!.state.ringText === ringId, Property.TOKEN, 'a loss has ended the ring');
  }

  private tokenJobs(): void {
    const { rings } = this;
    rings.run(1000);
    const kinds = this.record();
    rings.run(4000);
    const extra = kinds.filter((kind) => kind !== 'ORF_TOKEN' && kind !== 'MERGE_DETECT');
    const isQuiet = extra.length === 0 && count(kinds, 'ORF_TOKEN') <= (3 * 4000) / PARAMETERS.holdMs;
    this.check(isQuiet, Property.HOPS, `an idle ring sends ${kinds.length} packets`);

    const { ring } = rings.nodes.get(this.other(1))!;
    rings.route = ({ kind }) => [kind === 'GRANT' ? 3 : 1];
    let waiting = NaN;
    rings.send(ring.nodeId);
    ring.afterToken(() => (waiting = ring.waiting) < 0);
    rings.run(200);
    this.check(waiting === 0, Property.TOKEN, 'a token listener runs before its node has sent');

    const { sequencer } = this;
    const { statistics } = rings.nodes.get(sequencer)!.ring;
    for (const { tokensReceived } = statistics; statistics.tokensReceived === tokensReceived;) rings.hop();
    const { tokensSent } = statistics;
    rings.run(PARAMETERS.holdMs - rings.hopMs);
    rings.send(sequencer);
    rings.hop();
    this.check(statistics.tokensSent > tokensSent, Property.TOKEN, 'the token rests for longer than hold');

    rings.split([sequencer]);
    rings.run(100);
    const late = rings.send(sequencer);
    rings.run(100);
    this.check(!this.has(sequencer, late), Property.TOKEN, 'a sequencer that is cut off goes on');
  }

  /** Two safe messages cross a move of the right. Each node fails, in each way, at each datagram of that exchange. */
  private failureAtEachStep(): void {
    const { rings } = this;
    const failures = [
      (id: number) => rings.kill(id),
      (id: number) => rings.split([id]),
      (id: number) => rings.nodes.get(id)!.ring.reform(),
    ];
    for (let step = 0; step < 20; step++) {
      for (const fail of failures) {
        for (let role = 0; role < 3; role++) {
          const [victim, next, third] = [this.other(role), this.other(1), this.other(2)];
          this.nearlyMoveTo(next);
          let left = step;
          rings.route = () => {
            if (left-- === 0) fail(victim);
            return [1];
          };
          for (const id of [next, third]) rings.send(id, SAFE);
          rings.run(1400);
          this.heal();
        }
      }
    }
  }

  private randomFaults(): void {
    const { rings, random, ids } = this;
    const places = ids.map(() => random.pick([0, 0, 1, 5]));
    for (let round = 0; round < 12; round++) {
      const [loss, disorder] = [random.pick([0, 0.02, 0.2]), random.pick([0, 0.1, 0.4])];
      rings.route = ({ from, to }) => {
        const hops = 1 + Math.abs(places[from - 1]! - places[to - 1]!);
        const late = random.chance(disorder) ? [hops + random.below(30)] : [];
        return random.chance(loss) ? late : [hops, ...late];
      };
      const [favourite, rate] = [random.pick(ids), random.pick([0.05, 0.2, 0.6])];
      const failsAt = random.below(400);
      for (let i = 0; i < 150; i++) {
        const id = random.chance(0.7) ? favourite : random.pick(ids);
        const frames = random.chance(rate) && rings.nodes.has(id) ? random.pick([1, 1, 1, 3]) : 0;
        for (let sent = 0; sent < frames; sent++) rings.send(id, random.pick([AGREED, SAFE]));
        if (i === failsAt && random.chance(0.5)) rings.kill(id);
        else if (i === failsAt) rings.split([id, random.pick(ids)]);
        rings.hop();
      }
      rings.run(failsAt < 150 ? 1400 : 100);
      if (failsAt < 150 || loss > 0.1) this.heal();
    }
  }

  /** Sends until the next request of this node moves the right to it. */
  private nearlyMoveTo(id: number): void {
    const { rings, sequencer } = this;
    const average = (node: number): number => rings.nodes.get(node)!.state.roundTrips.toSendersMs;
    for (let i = 0; i < 30 && average(id) >= (2 / 3) * average(sequencer); i++) this.takes(3, [rings.send(id)]);
  }

  private get sequencer(): number {
    return this.rings.nodes.get(1)!.state.numbering.sequencer || 1;
  }

  /** The member that is so many places after the sequencer. */
  private other(places: number): number {
    return ((this.sequencer - 1 + places) % this.ids.length) + 1;
  }

  private heal(): void {
    const { rings, ids } = this;
    rings.route = () => [1];
    rings.split(ids);
    for (const id of ids) if (!rings.nodes.has(id)) rings.start(id);
    rings.until(ids, 60_000);
    rings.run(400);
  }

  private record(): Datagram['kind'][] {
    const kinds: Datagram['kind'][] = [];
    this.rings.route = ({ kind }) => {
      kinds.push(kind);
      return [1];
    };
    return kinds;
  }

  private takes(limit: number, messages: readonly string[], at = this.ids, when = ''): void {
    const hops = this.hopsOf(messages, at);
    this.check(hops <= limit, Property.HOPS, `${messages[0]} takes ${hops} hops, not ${limit} ${when}`);
  }

  private hopsOf(messages: readonly string[], at = this.ids): number {
    let hops = 0;
    for (; hops < 200 && !at.every((id) => messages.every((message) => this.has(id, message))); hops++)
      this.rings.hop();
    return hops;
  }

  private has(id: number, message: string): boolean {
    return this.rings.events.get(id)!.lastIndexOf(`deliver ${/\d+/.exec(message)![0]} ${message}`) >= 0;
  }

  private checkSenderOrder(id: number): void {
    const last = new Map<string, number>();
    for (const event of this.rings.events.get(id)!) {
      // A message that is queued during synchronization overtakes the normal queue.
      if (event.startsWith('queue')) last.clear();
      if (!event.startsWith('deliver')) continue;
      const [, sender = '', , number] = event.split(/[ .]/);
      this.check(Number(number) > (last.get(sender) ?? -1), Property.ORDER, `node ${id}: "${event}" is out of order`);
      last.set(sender, Number(number));
    }
  }

  private check(holds: boolean, property: string, text: string): void {
    if (!holds) this.violations.push({ property, text });
  }
}

function count(kinds: readonly Datagram['kind'][], kind: Datagram['kind']): number {
  return kinds.filter((one) => one === kind).length;
}

export function runSequencer(seed: number): ServiceRunResult {
  const episode = SEQUENCER_EPISODES[seed - 1] ?? ({ name: 'randomFaults', size: 2 + (seed % 5), hopMs: 1 } as const);
  return new SequencerRun(seed, episode.size, episode.hopMs).play(episode.name);
}
