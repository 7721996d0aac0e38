import { getEventListeners } from 'node:events';
import { expect } from 'chai';
import type { SessionClient, SessionEvent } from '../../../../core/client/session/session-client.js';
import type { ClusterError } from '../../../../core/client/protocol/cluster-error.js';
import { RequestWriter, decodeEvent, local } from '../../../../core/client/protocol/operations.js';
import { Nothing, Raw, Requests, change } from '../../../../core/client/protocol/sessions.js';
import { RESULT_RETENTION_MS } from '../../../../core/replication/sessions/table.js';
import { runSessions } from './session-run.js';
import { LONG, seeds } from '../../../support/effort.js';
import { Ledger, LedgerCluster, textOf } from './ledger.js';

describe('sessions', () => {
  let cluster: LedgerCluster;
  const append = (client: SessionClient, text: string, options = {}): Promise<number | string> =>
    client.call(Ledger.append, Buffer.from(text), options).then(
      ({ value }) => value,
      ({ code }: ClusterError) => code,
    );
  const entries = (node = 2): string[] => cluster.ledger(node).host.state.entries.map(textOf);
  const hooks = (node = 2): string => cluster.ledger(node).host.state.events.join(', ');
  const hooksBecome = (text: string): Promise<void> => cluster.until(() => hooks() === text, text);
  const eventsOf = (client: SessionClient, ...names: SessionEvent[]): string[] => {
    const seen: string[] = [];
    for (const name of names) client.on(name, () => seen.push(name));
    return seen;
  };
  const attached = async (options = {}, program = cluster.program(1)): Promise<SessionClient> => {
    const client = await cluster.client(1, options, program);
    await cluster.settled(append(client, 'first'));
    return client;
  };

  beforeEach(async () => {
    cluster = new LedgerCluster();
    cluster.start();
    await cluster.formed(1, 2, 3);
  });
  afterEach(() => cluster.close());

  it('a client that only reads has no session', async () => {
    const client = await cluster.client(1);
    await cluster.settled(client.call(Ledger.length, {}));
    await cluster.settled(client.close());
    expect(hooks(1)).to.equal('');
  });

  it('carry changes and replies larger than a message, and name the limit', async () => {
    const client = await cluster.client(1);
    const entry = new Uint8Array(1_200_000).fill(7, 1000, 1 << 20);
    expect(await cluster.settled(client.call(Ledger.append, entry))).to.deep.equal({ value: 1 });
    // Together they exceed what the node keeps for a client.
    const reads = Array.from({ length: 60 }, () => client.call(Ledger.entry, { value: 1 }));
    const results = reads.map(async (read) => Buffer.compare(await read, entry));
    expect(new Set(await cluster.settled(Promise.all(results)))).to.deep.equal(new Set([0]));
    const error = await client.call(Ledger.append, new Uint8Array(4194305)).catch((thrown: ClusterError) => thrown);
    expect(error).to.include({ code: 'LIMIT_EXCEEDED' }).and.have.property('message').that.contains('4194304');
  });

  it('apply more changes than the window in order, in few entries of the log', async () => {
    const client = await attached();
    const applied = (): number => cluster.node(1).host.service('ledger')!.durability!.applied;
    const before = applied();
    const places = await cluster.settled(Promise.all(Array.from({ length: 5000 }, () => append(client, 'x'))));
    expect(places.every((place, at) => place === at + 2)).to.equal(true);
    expect(applied() - before).to.be.below(20);
  });

  it('a refused change leaves the others of its batch alone', async () => {
    const client = await attached();
    const unknown = client.call(change(99, Nothing, Nothing), {}).catch(({ code }: ClusterError) => code);
    const results = await cluster.settled(Promise.all([unknown, append(client, ''), append(client, 'b')]));
    expect(results).to.deep.equal(['NOT_SUPPORTED', 'EMPTY', 2]);
  });

  it('end at once when the program exits', async () => {
    const program = cluster.program(1);
    await attached({}, program);
    program.kill();
    await cluster.run(500);
    expect(hooks()).to.equal('a attached, a exited, a ended');
  });

  it('close completes the changes before it, ends the session, and rejects all else', async () => {
    const client = await cluster.client(1);
    const waiting = client.call(Ledger.wait, {}, { timeoutMs: Infinity }).catch(({ code }: ClusterError) => code);
    const last = append(client, 'last');
    await cluster.settled(client.close());
    expect(hooks(1)).to.equal('a attached, a exited, a ended');
    expect(await Promise.all([last, waiting, append(client, 'late')])).to.deep.equal([1, 'CLOSED', 'CLOSED']);
  });

  for (const [stop, cause] of [
    ['leave', 'disconnected'],
    ['crash', 'unreachable'],
  ] as const) {
    it(`survive a ${stop} and restart of the daemon`, async () => {
      const client = await attached();
      const events = eventsOf(client, 'disconnected', 'detached', 'connected', 'attached', 'expired');
      await cluster[stop](1);
      expect(events).to.deep.equal(['detached', 'disconnected']);
      const waiting = append(client, 'meanwhile');
      await hooksBecome(`a attached, a ${cause}`);
      cluster.start(1);
      expect(await cluster.settled(waiting)).to.equal(2);
      expect(events.slice(2)).to.deep.equal(['connected', 'attached']);
      await cluster.run(20_000);
      expect(hooks()).to.equal(`a attached, a ${cause}, a attached`);
    });
  }

  it('survive the power loss of all nodes, however long', async () => {
    const client = await attached();
    const events = eventsOf(client, 'attached', 'expired');
    for (const node of [1, 2, 3]) cluster.crash(node);
    await cluster.run(60_000);
    cluster.start();
    expect(await cluster.settled(append(client, 'second'))).to.equal(2);
    expect([events, hooks(1)]).to.deep.equal([['attached'], 'a attached, a unreachable, a attached']);
  });

  it('stay attached while another node fails and returns', async () => {
    const client = await attached();
    const events = eventsOf(client, 'detached', 'unavailable');
    cluster.crash(3);
    await cluster.settled(append(client, 'second'));
    cluster.start(3);
    await cluster.formed(1, 2, 3);
    expect([events, hooks()]).to.deep.equal([[], 'a attached']);
  });

  it('expire after their timeout without quorum, and the client goes on', async () => {
    const client = await attached({ sessionTimeoutMs: 3000, timeoutMs: 1000 });
    const events = eventsOf(client, 'detached', 'expired', 'attached');
    cluster.partition([1], [2, 3]);
    const sent = append(client, 'sent');
    await hooksBecome('a attached, a unreachable');
    const since = cluster.now;
    await cluster.until(() => !client.isAvailable, 'the loss of quorum');
    const error = await cluster.settled(client.call(Ledger.length, {}).catch((thrown: ClusterError) => thrown));
    expect(error).to.include({ code: 'UNAVAILABLE' }).and.have.property('message').that.contains('no quorum');
    expect(await cluster.settled(Promise.all([sent, append(client, 'unsent')]))).to.deep.equal([
      'OUTCOME_UNKNOWN',
      'UNAVAILABLE',
    ]);
    expect(await cluster.settled(client.call(Ledger.staleLength, {}))).to.deep.equal({ value: 1 });
    await hooksBecome('a attached, a unreachable, a ended');
    expect(cluster.now - since).to.be.within(2990, 3500);
    cluster.partition();
    await cluster.until(() => client.isAttached, 'the new session');
    await cluster.settled(append(client, 'next'));
    expect([events, entries(1)]).to.deep.equal([
      ['detached', 'expired', 'attached'],
      ['first', 'next'],
    ]);
  });

  for (const [loss, lose] of [
    ['all disks', async () => [1, 2, 3].forEach((node) => (cluster.crash(node), cluster.disk(node).clear()))],
    // Ten minutes of a ring take seconds.
    ...(LONG ? ([['the results', () => cluster.run(RESULT_RETENTION_MS + 20_000)]] as const) : []),
  ] as const) {
    it(`after the loss of ${loss}, a pending change has an unknown outcome and is not sent again`, async () => {
      const client = await attached({ timeoutMs: Infinity });
      const events = eventsOf(client, 'expired');
      const sent = append(client, 'sent');
      await cluster.run(0);
      cluster.crash(1);
      await lose();
      cluster.start();
      await cluster.settled(append(client, 'next'));
      expect([await sent, events, entries(1).includes('sent')]).to.deep.equal(['OUTCOME_UNKNOWN', ['expired'], false]);
    });
  }

  it('a call of one attachment is not repeated in the next', async () => {
    const client = await attached();
    const bound = append(client, 'bound', { perAttachment: true });
    await cluster.run(0);
    cluster.crash(1);
    cluster.start(1);
    expect(await cluster.settled(Promise.all([bound, append(client, 'next')]))).to.deep.equal(['DETACHED', 2]);
  });

  it('an aborted call rejects with the reason, and the node forgets it', async () => {
    const client = await attached();
    const stop = new AbortController();
    const waiting = client
      .call(Ledger.wait, {}, { signal: stop.signal, timeoutMs: Infinity })
      .catch((why: unknown) => why);
    await cluster.until(() => cluster.ledger(1).waiting === 1, 'the query');
    const unsent = client
      .call(Ledger.append, Buffer.from('unsent'), { signal: stop.signal })
      .catch((why: unknown) => why);
    stop.abort('enough');
    expect(await Promise.all([waiting, unsent])).to.deep.equal(['enough', 'enough']);
    expect(await cluster.settled(append(client, 'next'))).to.equal(2);
    expect(cluster.ledger(1).waiting).to.equal(0);
  });

  it('many calls with one signal add one listener to it, and leave none', async () => {
    const client = await attached();
    const { signal } = new AbortController();
    const calls = Promise.all(Array.from({ length: 20 }, () => append(client, 'x', { signal })));
    expect(getEventListeners(signal, 'abort')).to.have.length(1);
    await cluster.settled(calls);
    expect(getEventListeners(signal, 'abort')).to.have.length(0);
  });

  it('calls fail at once where the other members lack the service, unless the cluster has served the client', async () => {
    const before = await attached({ timeoutMs: 1000 });
    for (const node of [2, 3]) cluster.node(node).host.unload('ledger');
    cluster.node(1).reform();
    await cluster.until(() => !before.isAvailable, 'the end of the service');
    await cluster.formed(1, 2, 3);
    const after = await cluster.client(1);
    const error = await cluster.settled(after.call(Ledger.length, {}).catch((thrown: ClusterError) => thrown));
    expect(error).to.include({ code: 'NOT_SUPPORTED' }).and.have.property('message').that.contains('nodes 2, 3');
    expect(await cluster.settled(append(before, 'x'))).to.equal('UNAVAILABLE');
  });

  it('with full disks a change fails with the cause, and reads go on', async () => {
    const client = await attached({ timeoutMs: 5000 });
    for (const node of [2, 3]) cluster.disk(node).trouble = 'full';
    const error = await cluster.settled(client.call(Ledger.append, Buffer.from('x')).catch((thrown: Error) => thrown));
    expect(error).to.include({ code: 'OUTCOME_UNKNOWN' }).and.have.property('message').that.contains('disks');
    expect(await cluster.settled(client.call(Ledger.length, {}))).to.deep.equal({ value: 1 });
    for (const node of [2, 3]) cluster.disk(node).trouble = undefined;
    expect(await cluster.settled(append(client, 'next', { timeoutMs: 30_000 }))).to.be.a('number');
  });

  it('the node refuses malformed requests and its own operations, and serves on', async () => {
    const connection = await cluster.program(1).connect('ledger');
    const errors: number[] = [];
    connection.onEvent((message) => {
      const event = decodeEvent(message);
      if (event.kind === 'completion') errors.push(event.error);
    });
    const ids = [Requests.attach.id, Requests.changes.id, Requests.read.id, Requests.broadcast.id, 17, 18];
    for (const id of ids)
      connection.send(new RequestWriter().encode(local(id, Raw, Nothing), 1, Uint8Array.of(34, 99)));
    await attached();
    expect(errors).to.deep.equal([7, 7, 7, 7, 11, 11]);
  });
});

describe('sessions under faults', () => {
  for (const seed of seeds(32)) {
    it(`keep their promises (seed ${seed})`, async () => {
      expect((await runSessions(seed)).violations).to.deep.equal([]);
    });
  }
});
