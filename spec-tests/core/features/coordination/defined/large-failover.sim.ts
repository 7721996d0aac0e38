import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService, type Plugin } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { GroupKind, Job } from '../../../../../core/features/coordination/defined/jobs.proto.js';
import { runDefined } from './defined-run.js';
import { runHandlers } from './handlers-run.js';
import { STANDBY_HISTORIES, runStandby } from './standby-run.js';
import { range, seeds } from '../../../../support/effort.js';
import { largeFrom } from './large-state.js';

const VALUE_BYTES = 2 ** 18;
const LARGE_KEYS = 12;
/** A copy of the large state takes over 2 s. */
const BYTES_PER_MS = 1400;
const COPY_MS = 3000;
const PROMPT_MS = 300;

const store = defineService({
  name: 'store',
  changes: {
    put: ({ state }, key: number, byte: number) => state.set(`${key}`, new Uint8Array(VALUE_BYTES).fill(byte)),
    peek: ({ state }, key: number): number => state.get(`${key}`)[0],
  },
  reads: { get: ({ state }, key: number): number => state.get(`${key}`)[0] },
});

describe('the failover of a defined service', () => {
  let cluster: SimulatedCluster;
  /** By node: the bytes that its threads have got. */
  let received: Record<number, number>;
  /** The node on which each job ends its thread. */
  let broken: number | undefined;
  /** The additional duration of a job with watches. */
  let watchMs: number;
  afterEach(() => cluster.close());

  const create: NonNullable<Plugin['create']> = (context) => {
    const engine = store.create!(context) as DefinedEngine;
    const { openThread } = engine;
    const { nodeId, clock } = context;
    engine.openThread = (code, listener) => {
      const thread = openThread(code, listener);
      const run = (job: Uint8Array): void =>
        nodeId === broken ? listener({ kind: 'died', task: -1, cause: 'has exited' }) : thread.send(job);
      const send = (job: Uint8Array): void => {
        received[nodeId] = (received[nodeId] ?? 0) + job.length;
        const watches = Job.view(job).groups.some(({ kind }) => kind === GroupKind.WATCHES);
        clock.timer(() => run(job)).start(job.length / BYTES_PER_MS + (watches ? watchMs : 0));
      };
      return { ...thread, send };
    };
    return engine;
  };

  const clientOf = async (node: number) => (await cluster.settled(connect(cluster.program(node)))).service(store);

  async function fill(node: number, keys: number, byte: number): Promise<void> {
    const client = await clientOf(node);
    for (const key of range(1, keys)) await cluster.settled(client.put(key, byte));
    await cluster.run(COPY_MS);
  }

  async function start(nodes: number[], keys: number): Promise<void> {
    received = {};
    broken = undefined;
    watchMs = 0;
    const capabilities = () => largeFrom(4 * VALUE_BYTES);
    cluster = new SimulatedCluster({
      nodes,
      plugins: () => [{ ...store, create }],
      capabilities,
      checkServices: false,
    });
    cluster.start();
    await cluster.formed(...nodes);
    await fill(1, keys, 1);
  }

  async function expectPromptAnswers(node: number, byte: number): Promise<void> {
    const client = await clientOf(node);
    let answers: number[] | undefined;
    void Promise.all([client.peek(1), client.get(1)]).then((all) => (answers = all));
    await cluster.run(PROMPT_MS);
    expect(answers, `a change and a read on node ${node}`).to.deep.equal([byte, byte]);
  }

  it('copies no small state in advance', async () => {
    await start([1, 2, 3], 2);
    expect(received).to.have.all.keys('1');
  });

  it('shows a watch the write that commits while its read runs', async () => {
    await start([1], 5);
    const client = await clientOf(1);
    const watch = client.get.watch(1);
    expect((await cluster.settled(watch.next())).value).to.equal(1);
    watchMs = 1000;
    const next = watch.next();
    await cluster.run(50);
    await cluster.settled(client.put(1, 2));
    expect((await cluster.settled(next)).value).to.equal(2);
  });

  it('waits for no copy of a large state', async () => {
    await start([1, 2, 3, 4, 5], LARGE_KEYS);
    await cluster.settled((await clientOf(5)).get(1));
    await fill(1, 4, 2);

    let early: number | undefined;
    void (await clientOf(2)).get(1).then((byte) => (early = byte));
    await cluster.run(50);
    cluster.crash(1);
    await cluster.formed(2, 3, 4, 5);
    await expectPromptAnswers(5, 2);
    expect(early, 'a first read from before the ring changed').to.equal(2);
    await expectPromptAnswers(4, 2);
    cluster.crash(2);
    await cluster.formed(3, 4, 5);
    await expectPromptAnswers(3, 2);

    // The member that returns must not take over before its thread has the keys.
    received = {};
    cluster.start(1);
    await cluster.formed(1, 3, 4, 5);
    for (let round = 0; round < COPY_MS / PROMPT_MS; round++) await expectPromptAnswers(5, 2);
    expect(received[1]).to.be.above(LARGE_KEYS * VALUE_BYTES);

    // A thread that keeps ending is not started again and again.
    broken = 1;
    await fill(3, 2, 3);
    received = {};
    await fill(3, 2, 4);
    expect(received).to.have.all.keys('3', '4', '5');
  }).timeout(120_000);
});

describe('the threads of a large service', () => {
  STANDBY_HISTORIES.forEach((history, seed) => {
    it(`stay current in the history ${history}`, async () => {
      expect((await runStandby(seed)).violations).to.deep.equal([]);
    });
  });

  // Only the long tests have a second seed.
  for (const seed of seeds(16).slice(1)) {
    it(`give right answers under faults, seed ${seed}`, async () => {
      const run = seed % 4 === 1 ? runHandlers : runDefined;
      expect((await run(seed, largeFrom(0))).violations).to.deep.equal([]);
    });
  }
});
