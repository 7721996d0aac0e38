import { expect } from 'chai';
import { type Plugin, SaError } from 'chorale/sdk';
import { SessionClient, type SessionEngine } from 'chorale/sdk/sessions';
import { type WorkloadTools, runWithFaults } from 'chorale/testing';
import sequence, { Operations } from '../../../examples/sequence/index.js';
import {
  type Handle,
  NEXT_SERIAL,
  Tags,
  openHandle,
  probePlugin,
  serialPlugin,
  tagsPlugin,
} from '../features/satellites/user-plugins.js';
import { seeds } from '../../support/effort.js';

const CALLS = 40;

/** Makes calls through a handle, and opens another after each error. */
async function callsOf<R>(
  { program, sleep }: WorkloadTools,
  service: string,
  call: (handle: Handle) => Promise<R>,
): Promise<{ replies: R[]; errors: string[] }> {
  const [replies, errors]: [R[], string[]] = [[], []];
  while (replies.length < CALLS) {
    try {
      for (const handle = await openHandle(service, program); replies.length < CALLS; await sleep(2000))
        replies.push(await call(handle));
    } catch (error) {
      if (!(error instanceof SaError)) throw error;
      errors.push(error.spec);
      await sleep(500);
    }
  }
  return { replies, errors };
}

describe("runWithFaults with a plugin's client", () => {
  for (const seed of seeds(16)) {
    it(`drives a ReplicatedEngine (seed ${seed})`, () =>
      runWithFaults({
        services: [tagsPlugin({ requireQuorum: true })],
        seeds: [seed],
        workload: (_, tools) => callsOf(tools, 'tags', (tags) => tags.perform(Tags.add, { tag: 'red' })),
        async check(_, results, { program }) {
          expect(results.flatMap(({ errors }) => errors)).to.include('SA_AIS_ERR_LIBRARY');
          const tags = await openHandle('tags', program);
          expect(await tags.perform(Tags.add, { tag: 'blue' })).to.deep.equal(['blue']);
        },
      }));

    it(`drives a DurableEngine (seed ${seed})`, () =>
      runWithFaults({
        services: [sequence],
        seeds: [seed],
        workload: (_, tools) => callsOf(tools, 'sequence', (handle) => handle.perform(Operations.next, {})),
        async check(_, results, { program }) {
          expect(results.flatMap(({ errors }) => errors)).to.include('SA_AIS_ERR_LIBRARY');
          const numbers = results.flatMap(({ replies }) => replies);
          expect(new Set(numbers).size).to.equal(3 * CALLS);
          const handle = await openHandle('sequence', program);
          expect(await handle.perform(Operations.next, {})).to.be.above(Math.max(...numbers));
        },
      }));

    it(`drives a SessionEngine (seed ${seed})`, () =>
      runWithFaults({
        services: [serialPlugin()],
        seeds: [seed],
        async workload(_, { program, sleep }) {
          const client = new SessionClient('serial', program, { timeoutMs: Infinity });
          await client.open();
          for (let call = 0; call < CALLS; call++, await sleep(2000)) await client.call(NEXT_SERIAL, {});
        },
        async check({ nodeId }, _, { program }) {
          const client = new SessionClient('serial', program);
          await client.open();
          expect(await client.call(NEXT_SERIAL, {})).to.equal(3 * CALLS + nodeId);
        },
      }));
  }

  it('has further sessions on each node, which change their order and leave the map untouched', async () => {
    let coordination: SessionEngine;
    const probe = probePlugin();
    const create: Plugin['create'] = (context) => {
      coordination = context.capability('coordination');
      return probe.create!(context);
    };
    const orders = new Set<string>();
    await runWithFaults({
      services: [{ ...probe, requires: ['coordination'], create }],
      nodes: [1],
      seeds: 4,
      workload: async (cluster) => (await cluster.map.set('a', 1)).revision,
      async check(cluster, revisions, { sleep }) {
        expect(revisions).to.deep.equal([1]);
        expect(await cluster.map.list('')).to.have.length(1);
        await sleep(1000);
        const { byOwner } = coordination['state'].sessions;
        expect(byOwner.size).to.equal(3);
        orders.add(Array.from(byOwner.values(), ({ pid }) => pid).join());
      },
    });
    expect([...orders]).to.have.length.above(1);
  });
});
