import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { SaError, type Plugin } from 'chorale/sdk';
import { SimulatedCluster, runWithFaults } from 'chorale/testing';
import { Operations } from '../../../examples/sequence/index.js';
import { openHandle } from '../../core/features/satellites/user-plugins.js';
import { needsReleases, releasedDaemon } from './builds.js';
import { LAST_REFUSED_RELEASE, SUPPORTED_RELEASES } from './releases.js';

/** The example of a built release, which imports that release's SDK. */
async function exampleOf(commit: string, name: string): Promise<Plugin> {
  const file = join(releasedDaemon(commit), '../../../examples', name, 'index.js');
  return ((await import(pathToFileURL(file).href)) as { default: Plugin }).default;
}

/** A `ReplicatedEngine` and a `DurableEngine`. */
const EXAMPLES = ['baton', 'sequence'];

describe('a plugin with its own copy of the SDK', function () {
  this.timeout(300_000);
  needsReleases(...[LAST_REFUSED_RELEASE, ...SUPPORTED_RELEASES].map(({ commit }) => commit));
  let cluster: SimulatedCluster | undefined;
  afterEach(() => cluster?.close());

  async function start(plugin: Plugin): Promise<SimulatedCluster> {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [plugin] });
    cluster.start();
    await cluster.formed(1, 2, 3);
    return cluster;
  }

  for (const name of EXAMPLES) {
    it(`is refused with that of ${LAST_REFUSED_RELEASE.version}: ${name}`, async () => {
      const plugin = await exampleOf(LAST_REFUSED_RELEASE.commit, name);
      const refusal = await start(plugin).then(() => 'it runs', String);
      expect(refusal).to.match(/SDK of a release before 0\.7\.0: .*build it again/);
    });
  }

  for (const { version, commit } of SUPPORTED_RELEASES) {
    for (const name of EXAMPLES) {
      it(`runs with that of ${version}: ${name}`, async () => {
        const cluster = await start(await exampleOf(commit, name));
        await cluster.run(3000);
        cluster.crash(3);
        await cluster.formed(1, 2);
        cluster.start(3);
        await cluster.formed(1, 2, 3);
        await cluster.run(3000);
        for (const node of [1, 2, 3]) expect(cluster.node(node).host.service(name)!.state).to.equal('running');
      });
    }

    it(`keeps a durable state under faults with that of ${version}`, async () => {
      await runWithFaults({
        services: [await exampleOf(commit, 'sequence')],
        seeds: 6,
        async workload(_, { program, sleep }) {
          const numbers: number[] = [];
          for (; numbers.length < 20; await sleep(2000)) {
            try {
              const handle = await openHandle('sequence', program);
              const number = await handle.perform(Operations.next, {});
              numbers.push(number);
              expect(await handle.perform(Operations.last, {})).to.be.at.least(number);
              await handle.finalize();
            } catch (error) {
              if (!(error instanceof SaError)) throw error;
            }
          }
          return numbers;
        },
        check: async (_, results) => void expect(new Set(results.flat()).size).to.equal(60),
      });
    });
  }
});
