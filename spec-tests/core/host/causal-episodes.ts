import { MessageView } from '../../../core/base/message-view.js';
import { MAX_HELD_BYTES } from '../../../core/host/causal/held-messages.js';
import { MAX_BUSY_MS, MAX_MISSING_MS } from '../../../core/host/causal/waits.js';
import { LINKS } from '../../../core/features/coordination/client/cluster.js';
import type { DefinedEngine } from '../../../core/features/coordination/defined/engine.js';
import { LockOperations } from '../../../core/features/coordination/protocol/locks.js';
import { Fn } from '../../../core/replication/durable/wire.js';
import { SESSIONS, type SessionEngine } from '../../../core/replication/sessions/session-engine.js';
import { Operations } from '../replication/durable/journal.js';
import { keepRingOrder } from '../replication/durable/ring-order.js';
import { CausalCluster, SATELLITE, register, type Program } from './causal-cluster.js';
import { CAUSAL } from './causal-run.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const BOUNDED = 'causal order: a service that is behind delays others only for a limited time';
const SYNCHRONY = 'causal order: a message that waits stays in its configuration';
const SLACK_MS = 20;
/** By the manual. */
const MAX_WATCH_DELAY_MS = 50;
const MAX_TRANSIT_MS = 2 * (QUICK_RING.tokenMs + QUICK_RING.consensusMs);
/** A delay beyond every limit for a service that is behind. */
const LONG_MS = 4200;
const KEY = 'cluster.key';

/** Seed n runs the episode at position n. */
export const EPISODES = [
  'missingEntry',
  'busyService',
  'crashedLeader',
  'lostAnnouncement',
  'floodBehindEntry',
  'fullSendQueue',
  'manyPublications',
  'stalledRing',
  'entryOnRing',
  'entryBehindMessage',
  'watchBetweenPolls',
  'lateEntry',
  'missingCommit',
  'lateGroupMessage',
  'startingWatch',
  'overtakenWatch',
  'definedWatch',
  'lostQuorum',
  'sharedFrame',
  'replacedResults',
  'skippedResults',
  'handlerBeforeCrash',
  'handlerBeforeNewRing',
  'lossBehindMessage',
  'proposerAhead',
  'stalledWatch',
  'emptyReceiver',
  'returningWatch',
  'returningDefinedWatch',
  'restartedWatch',
  'interruptedReturn',
  'idleWatch',
  'restoredResult',
  'crashAfterMessage',
] as const;

/** The schedules that chance would rarely find. Node 1 leads and sends, and node 3 receives. */
export function runCausalEpisode(seed: number): Promise<ServiceRunResult> {
  return new Episode(EPISODES[(seed - 1) % EPISODES.length]!).play(BOUNDED);
}

class Episode extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: CausalCluster['cluster'];
  private readonly world: CausalCluster;
  private sender!: Program;
  private receiver!: Program;
  private changes = 0;
  /** The calls of the journal's handler on node 3. */
  private handled = 0;
  private heard: (() => void) | undefined;

  constructor(private readonly name: (typeof EPISODES)[number]) {
    super();
    const stepsPerTurn = (node: number): number => (node === 3 && !name.startsWith('handler') ? 8 : 512);
    const hasSatellite = ['stalledRing', 'lateGroupMessage', 'sharedFrame', 'lossBehindMessage'].includes(name);
    this.world = new CausalCluster(
      { nodes: this.nodeIds, stepsPerTurn },
      hasSatellite,
      (node) => void (node === 3 && this.handled++),
    );
    this.cluster = this.world.cluster;
  }

  protected async go(): Promise<void> {
    const { cluster } = this;
    cluster.start();
    await cluster.formed(...this.nodeIds);
    await cluster.settled(this.prepare().then(() => this[this.name]()));
  }

  async missingEntry(): Promise<void> {
    const releases = [this.withhold('coordination'), this.withhold('journal')];
    await this.change();
    await this.takes('the first message', MAX_TRANSIT_MS, this.message());
    await this.change();
    await this.takes('a further message', 0, this.message());
    void this.world.sleep(100).then(() => releases.forEach((release) => release()));
    await this.expectChanges();
  }

  async busyService(): Promise<void> {
    void this.world.sleep(LONG_MS).then(this.world.replica(3)['copy'].machine.hold());
    await this.change();
    await this.takes('a message', MAX_BUSY_MS, this.message());
    await this.takes("another service's change", 0, this.receiver.client.service(register).set('value'));
    await this.takes('the list of members', 0, this.receiver.client.members.get());
    await this.expectChanges();
  }

  async crashedLeader(): Promise<void> {
    const { cluster } = this;
    const { router } = cluster.node(3)['services'];
    const releases = [this.withhold('coordination'), this.withhold('journal')];
    await this.change();
    const arrived = this.message();
    await this.world.sleep(SLACK_MS);
    const barrier = router.ringOf(60, { open: true, tx: new Float64Array(0), run: (call) => call() }).extensions!
      .readBarrier!;
    if (!barrier.isBehind) this.violate(SYNCHRONY, "an engine's local read does not wait for a held message");
    router.ring.onConfiguration(() => {
      if (router.causal.held.isHolding) this.violate(SYNCHRONY, 'a message is held beyond its configuration');
      // The epoch has ended, so this node ignores them and has to catch up.
      for (const release of releases.splice(0)) release();
    });
    cluster.node(1)['services'].router.ring.reform();
    await arrived;
    cluster.crash(1);
    await this.expectChanges();
  }

  /** The receiver has the entries, but only the stamp says that they are committed. */
  async lostAnnouncement(): Promise<void> {
    this.world.replica(3).direct!.commits.onAnnouncement = () => undefined;
    await this.change();
    await this.takes('a message', 0, this.message());
    await this.expectChanges();
  }

  async floodBehindEntry(): Promise<void> {
    this.withhold('coordination');
    await this.change();
    const { causal } = this.cluster.node(3)['services'].router;
    const arrived = this.message();
    await this.world.sleep(SLACK_MS);
    causal.hold(MAX_HELD_BYTES, () => undefined);
    await this.takes('a message before a flood', 0, arrived);
  }

  fullSendQueue(): Promise<void> {
    const { group } = this.cluster.node(1)['services'].router as unknown as { group: { multicast: unknown } };
    const { multicast } = group;
    group.multicast = () => false;
    void this.world.sleep(SLACK_MS).then(() => (group.multicast = multicast));
    return this.publishAndAdd(1);
  }

  /** The job is committed while the receiver holds the publications, which it then passes on in several turns. */
  async manyPublications(): Promise<void> {
    const release = this.withhold('journal');
    await this.change();
    void this.world.sleep(SLACK_MS).then(release);
    await this.publishAndAdd(100);
  }

  /** A group's message becomes safe only with the next ring. The results behind it exceed the session's window. */
  async stalledRing(): Promise<void> {
    const { client, cpg } = await this.world.programOn(SATELLITE);
    await this.sender.client.map.set('large', ''.padEnd(700_000));
    const lock = await client.lock('lock');
    await this.stallBehindMessage(cpg);
    let hasMessage = false;
    cpg.listen(({ kind }) => void (hasMessage ||= kind === 'message'));
    const reads = [1, 2].map(() => client.map.get('large', { stale: true }));
    await this.world.sleep(SLACK_MS);
    await this.takes(
      'the renewal of a lease',
      0,
      LINKS.get(client)!.call(LockOperations.renew, {}, { isUrgent: true }),
    );
    await reads[0]!.then(() => this.world.sleep(1));
    if (!hasMessage) this.violate(CAUSAL, "a satellite's read has overtaken a group message");
    await reads[1];
    lock.signal.throwIfAborted();
  }

  async lossBehindMessage(): Promise<void> {
    const { client, cpg } = await this.world.programOn(SATELLITE);
    const { signal } = await client.lock('lock');
    await this.stallBehindMessage(cpg);
    this.world.replica(2).ringLeft([2]);
    await this.takes('the loss of a lock', 0, new Promise((resolve) => signal.addEventListener('abort', resolve)));
  }

  /** The journal has a leader, and the map has none. */
  async entryOnRing(): Promise<void> {
    const { sender, receiver, world } = this;
    for (const node of this.nodeIds) keepRingOrder(world.replica(node));
    await this.change().then(() => world.sleep(SLACK_MS));
    void world.sleep(SLACK_MS).then(this.withhold('journal'));
    const { length } = await sender.journal!.append('line');
    await sender.client.map.set('other', 1);
    await receiver.client.map.get('other');
    if ((await receiver.journal!.call(Operations.readStale, null)).length < length)
      this.violate(CAUSAL, 'a change of the map has overtaken one of the journal');
  }

  /** The entry that a message waits for arrives together with one that follows the message. */
  async entryBehindMessage(): Promise<void> {
    const { sender, world } = this;
    const release = this.withhold('journal');
    await sender.journal!.append('before');
    void this.message();
    await world.sleep(1);
    await sender.journal!.append('after');
    await sender.cpg.multicast('a later frame');
    await world.sleep(SLACK_MS);
    release();
    const { isHolding } = this.cluster.node(3)['services'].router.causal.held;
    if (isHolding && world.replica(3, 'journal').applied === world.replica(1, 'journal').applied)
      this.violate(CAUSAL, 'a change has overtaken a held message');
  }

  /** A watch's next poll has not reached the node when megabytes of changes, and publications, do. */
  async watchBetweenPolls(): Promise<void> {
    const { sender, receiver, world } = this;
    const seen = await this.follow(receiver.client.map.watch('price'));
    const { ends } = (this.cluster.node(3).host.service('coordination')!.engine as SessionEngine)[SESSIONS];
    ends.isPaused = true;
    for (const price of [1, 2, 3]) {
      await sender.client.map.set('price', String(price).padEnd(600_000));
      await sender.client.topic('prices').publish(price);
    }
    await world.sleep(SLACK_MS);
    ends.isPaused = false;
    await receiver.client.map.get('price');
    await sender.client.map.set('price', 4);
    await this.expectSeen(seen, '0,1,told 1,2,told 2,3,told 3,4');
  }

  /** A lossy line, or the removal of a failed leader, takes longer than the limits for a service that is behind. */
  async lateEntry(): Promise<void> {
    void this.world.sleep(LONG_MS).then(this.withhold('journal'));
    await this.change();
    await this.message();
    if (this.world.replica(3, 'journal').causal!.isOvertaken) this.violate(CAUSAL, 'a message has overtaken an entry');
  }

  async missingCommit(): Promise<void> {
    this.world.replica(3).direct!.commits.learn = () => undefined;
    await this.change();
    await this.takes('a message', MAX_MISSING_MS + SLACK_MS, this.message());
  }

  /** A group's message becomes safe as late as after a lost token. */
  async lateGroupMessage(): Promise<void> {
    const { cluster, world } = this;
    const { client, cpg } = await world.programOn(SATELLITE);
    await cpg.join('group');
    await this.message();
    await world.sleep(SLACK_MS);
    let hasMessage = false;
    cpg.listen((event) => void (hasMessage ||= event.kind === 'message' && event.data.length === 'late'.length));
    cluster.pause(3);
    void world.sleep(QUICK_RING.tokenRetransmitMs).then(() => cluster.resume(3));
    await this.sender.cpg.multicast('late');
    await world.sleep(SLACK_MS);
    await client.map.get(KEY, { stale: true });
    await world.sleep(1);
    if (!hasMessage) this.violate(CAUSAL, "a satellite's read has overtaken a group message");
  }

  /** The initial read of a watch is still waiting when a publication arrives. */
  async startingWatch(): Promise<void> {
    const { sender, receiver, world } = this;
    const { ends } = (this.cluster.node(3).host.service('coordination')!.engine as SessionEngine)[SESSIONS];
    ends.isPaused = true;
    const seen = await this.follow(receiver.client.map.watch('price'));
    await sender.client.map.set('price', 1);
    await sender.client.topic('prices').publish(1);
    await world.sleep(SLACK_MS);
    ends.isPaused = false;
    await receiver.client.map.get('price');
    await this.expectSeen(seen, '1,told 1');
  }

  /** The publications no longer wait on the node, because its map is busy. */
  async overtakenWatch(): Promise<void> {
    const { sender, receiver, world } = this;
    const seen = await this.follow(receiver.client.map.watch('price'));
    const release = world.replica(3)['copy'].machine.hold();
    for (const price of [1, 2]) {
      await sender.client.map.set('price', price);
      await sender.client.topic('prices').publish(price);
    }
    await sender.client.map.set('price', 3);
    await world.sleep(2 * MAX_BUSY_MS).then(release);
    await this.expectSeen(seen, '0,1,told 1,2,told 2,3');
  }

  async definedWatch(): Promise<void> {
    const { sender, receiver, world } = this;
    const { set } = sender.client.service(register);
    const seen = await this.follow(receiver.client.service(register).get.watch());
    await sender.client.topic('prices').publish(0);
    await world.sleep(SLACK_MS);
    await set('1');
    await sender.client.topic('prices').publish(1);
    await world.sleep(SLACK_MS);
    await sender.client.topic('prices').publish(2);
    await set('2');
    await this.expectSeen(seen, '0,told 0,1,told 1,told 2,2');
  }

  /** The receiver has a message, and is cut off before the earlier entries arrive. */
  async lostQuorum(): Promise<void> {
    const { client, cmap, journal } = this.receiver;
    const releases = [this.withhold('coordination'), this.withhold('journal')];
    this.withhold('journal', [Fn.COPY]);
    await this.change();
    const arrived = this.message();
    await this.world.sleep(SLACK_MS);
    this.part([3]);
    await arrived;
    for (const release of releases) release();
    const reads = await Promise.allSettled([
      client.map.get(KEY, { stale: true, timeoutMs: 500 }),
      cmap!.get(KEY),
      journal!.call(Operations.readStale, null),
    ]);
    if (reads.some(({ status }) => status === 'fulfilled'))
      this.violate(CAUSAL, 'a node without quorum shows an overtaken copy');
    this.part([]);
    await client.map.get(KEY);
    await this.world.sleep(SLACK_MS);
    await this.expectChanges();
  }

  /** The sender's node has all three messages before it sends a frame. */
  async sharedFrame(): Promise<void> {
    const { sender, world } = this;
    const { client, cpg } = await world.programOn(SATELLITE);
    await cpg.join('group');
    await client.topic('prices').subscribe().ready;
    await world.sleep(SLACK_MS);
    const port = this.cluster.node(1)['ring'];
    const { router } = this.cluster.node(2)['services'];
    const frames = new Set<number>();
    const deliver = router['deliver'].bind(router);
    router['deliver'] = (target, ...rest) => {
      if (target.name === 'cpg') frames.add(router.causal.position.highDelivered);
      deliver(target, ...rest);
    };
    const { sender: packer } = this.cluster.node(1)['services'].router.ring as unknown as {
      sender: { tokenReceived(): void };
    };
    const { tokenReceived } = packer;
    packer.tokenReceived = () => undefined;
    await sender.cpg.multicast('first').then(() => world.sleep(1));
    void sender.client.topic('prices').publish(1);
    await world.sleep(1);
    await sender.cpg.multicast('second').then(() => world.sleep(1));
    packer.tokenReceived = tokenReceived;
    port.wantToken();
    await world.sleep(SLACK_MS);
    if (frames.size !== 2)
      this.violate(CAUSAL, 'a satellite gets two group messages together, before a publication between them');
  }

  /** The watch reads only when its first results have been replaced. */
  async replacedResults(): Promise<void> {
    await this.expectSeen(await this.outrunWatch(0), '0,1,told 1,2,told 2,3,told 3');
  }

  /** The publications have waited so long that only the latest result is worth reading. */
  async skippedResults(): Promise<void> {
    await this.expectSeen(await this.outrunWatch(SLACK_MS), '0,3,told 1,told 2,told 3');
  }

  async stalledWatch(): Promise<void> {
    await this.expectSeen(await this.outrunWatch(MAX_WATCH_DELAY_MS), '0,told 1,told 2,told 3,3');
  }

  /** The service changes, but not in a key of the watch. */
  async idleWatch(): Promise<void> {
    const { sender, receiver } = this;
    const seen = await this.follow(receiver.client.service(register).unused.watch());
    for (const runner of this.registerEngine.reads.runners)
      runner.run = () => this.violate(CAUSAL, 'a watch whose keys were not written has read again');
    await sender.client.service(register).set('1');
    await sender.client.topic('prices').publish(1);
    await this.expectSeen(seen, '0,told 1');
  }

  /** The result changes and changes back before the watch reads. */
  async restoredResult(): Promise<void> {
    const { sender, receiver, world } = this;
    const { set } = sender.client.service(register);
    const { ends } = this.registerEngine[SESSIONS];
    const seen = await this.follow(receiver.client.service(register).get.watch());
    await set('1').then(() => world.sleep(SLACK_MS));
    ends.isPaused = true;
    await set('2');
    await sender.client.topic('prices').publish(2);
    await set('1').then(() => world.sleep(1));
    ends.isPaused = false;
    await receiver.client.service(register).get();
    await this.expectSeen(seen, '0,1,2,told 2,1');
  }

  /** The leader's entries never reach the receiver. One is so large that the ring carries it, and all follow a change of the map. */
  async handlerBeforeCrash(): Promise<void> {
    const arrived = this.expectHandlers(await this.changeUnseen());
    await this.world.sleep(SLACK_MS);
    this.cluster.crash(1);
    await arrived;
  }

  /** The message is sent on the next ring, on which the receiver's catch-up is late. */
  async handlerBeforeNewRing(): Promise<void> {
    const count = await this.changeUnseen();
    this.cluster.node(1)['services'].router.ring.reform();
    await this.world.sleep(200);
    await this.expectHandlers(count);
  }

  /** Node 2 learns of its entry's commit before the leader does, and then changes the map. */
  async proposerAhead(): Promise<void> {
    const { client, journal } = await this.world.programOn(2);
    this.world.replica(1, 'journal').direct!.commits.onStored = () => undefined;
    const { length } = await journal!.append('line');
    await client.map.set('other', 1);
    await this.receiver.client.map.get('other');
    if (this.handled < length) this.violate(CAUSAL, 'a change of the map has overtaken one of the journal');
  }

  /** The receiver has lost its disk, and gets a message before it knows the history of any log. */
  async emptyReceiver(): Promise<void> {
    const { cluster, world } = this;
    cluster.crash(3);
    cluster.disk(3).volume.clear();
    await this.change();
    cluster.start(3);
    const releases = ['coordination', 'journal'].map((name) => this.withhold(name, [Fn.PART]));
    await world.sleep(LONG_MS);
    await this.addReceiver();
    await this.change();
    await this.takes('a message', 0, this.message());
    void world.sleep(SLACK_MS).then(() => releases.forEach((release) => release()));
    await this.expectChanges();
  }

  /** The receiver is back from a partition, and gets a publication while it catches up. */
  async returningWatch(): Promise<void> {
    const seen = await this.follow(this.receiver.client.map.watch('price'));
    const release = await this.returnLate('coordination', (price) => this.sender.client.map.set('price', price));
    release();
    await this.expectSeen(seen, '0,1,2,told 2');
  }

  async returningDefinedWatch(): Promise<void> {
    const seen = await this.follow(this.receiver.client.service(register).get.watch());
    const release = await this.returnLate('register', (price) => this.sender.client.service(register).set(`${price}`));
    release();
    await this.expectSeen(seen, '0,2,told 2');
  }

  /** The receiver's daemon starts without its disk, and the watch's next value comes with a snapshot. */
  async restartedWatch(): Promise<void> {
    const { cluster, sender, world } = this;
    const seen = await this.follow(this.receiver.client.map.watch('price'));
    cluster.crash(3);
    cluster.disk(3).volume.clear();
    await sender.client.map.set('price', 1);
    for (const node of [1, 2]) await new Promise((resolve) => world.replica(node)['copy'].machine.save(resolve));
    cluster.start(3);
    const release = this.withhold('coordination', [Fn.PART]);
    await world.sleep(LONG_MS);
    await sender.client.topic('prices').publish(1);
    await world.sleep(SLACK_MS).then(release);
    await this.expectSeen(seen, '0,1,told 1');
  }

  /** Topics need no quorum, so a publication waits only while the watch can catch up. */
  async interruptedReturn(): Promise<void> {
    const seen = await this.follow(this.receiver.client.map.watch('price'));
    await this.returnLate('coordination', (price) => this.sender.client.map.set('price', price));
    this.part([3]);
    await this.world.sleep(LONG_MS);
    await this.expectSeen(seen, '0,told 2');
  }

  /** The receiver crashes before its logs have stored the last commit, and starts without quorum. */
  async crashAfterMessage(): Promise<void> {
    const { cluster, world } = this;
    await this.change();
    await this.message();
    await world.sleep(SLACK_MS);
    cluster.crash(3);
    this.part([3]);
    cluster.start(3);
    await world.sleep(LONG_MS);
    const { client, journal } = await world.programOn(3);
    const reads = await Promise.allSettled([
      client.map.get(KEY, { stale: true, timeoutMs: 500 }).then(({ value }) => Number(value)),
      journal!.call(Operations.readStale, null).then(({ length }) => length),
    ]);
    if (reads.some((read) => read.status === 'fulfilled' && read.value !== this.changes))
      this.violate(CAUSAL, 'a restarted node shows a copy from before a message');
  }

  /** The receiver misses the price 1, and its catch-up waits for the result. The price 2 is set and published meanwhile. */
  private async returnLate(service: string, set: (price: number) => Promise<unknown>): Promise<() => void> {
    const { world } = this;
    this.part([3]);
    await world.sleep(LONG_MS);
    await set(1);
    const release = this.withhold(service, [Fn.PART]);
    this.part([]);
    await world.sleep(LONG_MS);
    await set(2);
    await this.sender.client.topic('prices').publish(2);
    await world.sleep(SLACK_MS);
    return release;
  }

  /** Returns the number of the journal's entries. */
  private async changeUnseen(): Promise<number> {
    const { client, journal } = this.sender;
    for (const name of ['coordination', 'journal']) this.withhold(name, [Fn.DATAGRAM, Fn.PART]);
    await client.map.set(KEY, 'unseen');
    await journal!.append({ text: 'large', padding: ''.padEnd(34_000) });
    return (await journal!.append('small')).length;
  }

  private expectHandlers(count: number): Promise<void> {
    const service = this.cluster.node(3).host.service('cpg')!;
    const deliver = service.deliver.bind(service);
    service.deliver = (...message) => {
      if (this.handled < count) this.violate(CAUSAL, "a message has overtaken a plugin's handler");
      deliver(...message);
    };
    return this.message();
  }

  private get registerEngine(): DefinedEngine {
    return this.cluster.node(3).host.service('register')!.engine as DefinedEngine;
  }

  private async outrunWatch(pauseMs: number): Promise<unknown[]> {
    const { sender, receiver, world } = this;
    const { get } = receiver.client.service(register);
    const seen = await this.follow(get.watch());
    const { ends } = this.registerEngine[SESSIONS];
    ends.isPaused = true;
    for (const price of [1, 2, 3]) {
      await sender.client.service(register).set(String(price));
      await sender.client.topic('prices').publish(price);
    }
    await world.sleep(pauseMs);
    ends.isPaused = false;
    for (let round = 0; round < 5; round++)
      if ((await get()) !== '3') this.violate(CAUSAL, "a read shows a watch's earlier state");
    return seen;
  }

  private async stallBehindMessage(member: Program['cpg']): Promise<void> {
    await member.join('group');
    await this.message();
    await this.world.sleep(SLACK_MS);
    this.cluster.pause(3);
    await this.sender.cpg.multicast('never safe');
    await this.world.sleep(SLACK_MS);
  }

  /** Records the numbers that a watch yields, and the publications. */
  private async follow(watch: AsyncIterable<{ value: unknown } | string | undefined>): Promise<unknown[]> {
    const seen: unknown[] = [];
    void (async () => {
      for await (const item of watch) seen.push(Number((typeof item === 'object' ? item.value : item) ?? 0));
    })();
    void (async () => {
      for await (const { data } of this.receiver.client.topic('prices').subscribe()) seen.push(`told ${Number(data)}`);
    })();
    await this.world.sleep(SLACK_MS);
    return seen;
  }

  private async expectSeen(seen: readonly unknown[], expected: string): Promise<void> {
    await this.world.sleep(SLACK_MS);
    if (seen.join() !== expected) this.violate(CAUSAL, `a program has seen ${seen.join()}`);
  }

  private async prepare(): Promise<void> {
    this.sender = await this.world.programOn(1);
    await this.sender.cpg.join('group');
    await this.addReceiver();
    for (let round = 0; round < 3; round++) await this.change().then(() => this.world.sleep(100));
    // The first writer leads, so the receiver opens its session only now.
    await this.receiver.client.map.set('attached', true);
  }

  private async addReceiver(): Promise<void> {
    this.receiver = await this.world.programOn(3);
    this.receiver.cpg.listen(({ kind }) => void (kind === 'message' && this.heard?.()));
    await this.receiver.cpg.join('group');
  }

  private async change(): Promise<void> {
    const text = String(++this.changes);
    await this.sender.journal!.append(text);
    await this.sender.client.map.set(KEY, text);
  }

  private async expectChanges(): Promise<void> {
    const { client, cmap, journal } = this.receiver;
    const found = await Promise.all([
      client.map.get(KEY, { stale: true }).then(({ value }) => value),
      cmap!.get(KEY, 'string'),
      journal!.call(Operations.readStale, null).then(({ length }) => length),
    ]);
    if (found.some((value) => Number(value) !== this.changes))
      this.violate(CAUSAL, `local reads show ${JSON.stringify(found)} after change ${this.changes}`);
  }

  private async publishAndAdd(count: number): Promise<void> {
    const { sender, receiver } = this;
    const subscription = receiver.client.topic('data').subscribe();
    let last: unknown;
    void (async () => {
      for await (const { data } of subscription) last = data;
    })();
    const job = receiver.client.queue('jobs').take()[Symbol.asyncIterator]().next();
    await subscription.ready;
    for (let number = 1; number <= count; number++) void sender.client.topic('data').publish(number);
    void sender.client.queue('jobs').add(count);
    await job;
    if (last !== count) this.violate(CAUSAL, `a worker has a job after publication ${String(last)} of ${count}`);
  }

  private message(): Promise<void> {
    void this.sender.cpg.multicast('message');
    return new Promise((resolve) => (this.heard = resolve));
  }

  /** Node 3 gets nothing of a log's protocol until the result is called. */
  private withhold(name: string, functions: readonly number[] = Object.values(Fn)): () => void {
    const service = this.cluster.node(3).host.service(name)!;
    const deliver = service.deliver.bind(service);
    const withheld: Parameters<typeof deliver>[] = [];
    service.deliver = (fn, message, sender) => {
      if (!functions.includes(fn)) deliver(fn, message, sender);
      else withheld.push([fn, MessageView.over(message.copy(0, message.length)), sender]);
    };
    return () => {
      service.deliver = deliver;
      for (const message of withheld) deliver(...message);
    };
  }

  private async takes(what: string, limitMs: number, work: Promise<unknown>): Promise<void> {
    const isLate = await Promise.race([work.then(() => false), this.world.sleep(limitMs + SLACK_MS).then(() => true)]);
    if (isLate) throw new Error(`${what} waits for more than ${limitMs} ms`);
  }
}
