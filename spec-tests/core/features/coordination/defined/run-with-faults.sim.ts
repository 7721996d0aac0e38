import { rejects } from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import type { Cluster } from 'chorale';
import { defineService } from 'chorale/sdk';
import { runWithFaults } from 'chorale/testing';
import { Project } from '../../../../system/install/project.js';
import { runBundle } from './bundle-run.js';
import { seeds } from '../../../../support/effort.js';
import { counter } from './counter.js';

const SDK = "import { defineService } from 'chorale/sdk';";
const bank = (unit: number, fields = '') => `${SDK}
  class Account {}
  class Overdrawn extends Error { name = this.constructor.name; static of() { return new Overdrawn(); } }
  export default defineService({ name: 'bank', ${fields}
    changes: {
      pay: ({ state }): void => state.set(Account.name, (state.get(Account.name) ?? 0) + ${unit}),
      overdraw() { throw Overdrawn.of(); },
    },
    reads: { balance: ({ state }) => state.get(Account.name) },
  });`;
const ALONE = { nodes: [1], seeds: 1 };

describe('runWithFaults', function () {
  this.timeout(600_000);
  let project: Project;
  const warnings: string[] = [];
  const onWarning = ({ message }: Error) => warnings.push(message);
  before(() => {
    project = new Project();
    process.on('warning', onWarning);
  });
  after(() => process.off('warning', onWarning) && project.close());

  function file(name: string, text: string): string {
    project.write(name, text);
    return join(project.folder, name);
  }

  for (const seed of seeds(16)) {
    it(`migrates a bundled service in the middle of a workload, with its names, repeatably (seed ${seed})`, async () => {
      file('other.js', 'class Account {}; new Account().toString();');
      const migration = "version: 2, migrate: ({ state }) => state.set('Account', 100 * state.get('Account')),";
      const second = file('cents.ts', `import './other.js'; ${bank(100, migration)}`);
      const logs: string[][] = [[]];
      await runWithFaults({
        services: [pathToFileURL(file('bank.ts', bank(1)))],
        seeds: [seed, seed],
        log: (line) => logs.at(-1)!.push(line),
        async workload(cluster, { deploy, sleep }) {
          await rejects(cluster.call('bank', 'overdraw'), { name: 'Overdrawn' });
          for (let paid = 0; paid < 4; paid++) {
            if (paid === 2 * cluster.nodeId - 1) await deploy(second);
            await cluster.call('bank', 'pay').then(() => sleep(100));
          }
        },
        async check(cluster) {
          expect(await cluster.call('bank', 'balance')).to.equal(1200);
          if (cluster.nodeId === 3) logs.push([]);
        },
      });
      expect(logs[1]!.slice(-logs[0]!.length)).to.deep.equal(logs[0]);
    });
  }

  it("keeps the checker's promise for bundles", async () => {
    expect((await runBundle(1)).violations).to.deep.equal([]);
  });

  it('deploys over a loaded service, and reports a migration that fails', async () => {
    const broken = defineService({ name: 'counter', version: 3, migrate: () => expect.fail('on purpose') });
    await runWithFaults({
      ...ALONE,
      services: [counter(1)],
      async workload(cluster, { deploy }) {
        await cluster.service(counter(1)).add();
        await deploy(counter(2));
        await rejects(deploy(broken), /the deployment has failed.*on purpose/);
        await rejects(deploy('missing.js'), /missing.js cannot be read/);
      },
      check: async (cluster) => expect(await cluster.service(counter(2)).count()).to.equal(1),
    });
  });

  it('lets effects end before the check, and names the error of one that has failed', async () => {
    const mail = defineService({
      name: 'mail',
      changes: { post: ({ timers }, key: string, delayMs: number) => timers.start(key, delayMs, 'send') },
      effects: { send: { attempts: 2, backoffMs: 60_000, run: async () => expect.fail('no such mailbox') } },
    });
    const run = runWithFaults({
      ...ALONE,
      services: [mail],
      workload: (cluster) => Promise.all([0, 300_000].map((ms) => cluster.service(mail).post(`${ms}`, ms))),
      check: () => expect.fail('on purpose'),
    });
    await rejects(run, /on purpose\n1 timer failed, .*no such mailbox/);
  });

  it('has no files beside a bundle, and warns of their use', async () => {
    const text = `const { defineService } = require('chorale/sdk');
      module.exports = defineService({ name: 'a', reads: { list: () => require('fs').readdirSync(__dirname) } });`;
    const workload = (cluster: Cluster) => cluster.call('a', 'list');
    await rejects(runWithFaults({ ...ALONE, services: [file('a.cjs', text)], workload }), /__dirname is not defined/);
    expect(warnings.join()).to.include('a.cjs uses __dirname');
    expect(globalThis).not.to.have.property('require');
  });

  it('warns once of a handler that is not deterministic, or fails on request', async () => {
    const services = [
      file('dice.js', `${SDK} export default defineService({ name: 'dice', changes: { roll: () => Math.random() } });`),
    ];
    const options = { ...ALONE, seeds: 2, services, workload: (cluster: Cluster) => cluster.call('dice', 'roll') };
    await runWithFaults(options);
    await runWithFaults({ ...options, checkServices: false });
    expect(warnings.filter((text) => /may not repeat.*dice.roll/.test(text))).to.have.length(1);
    await rejects(runWithFaults({ ...options, checkServices: true }), /dice.roll\(\) is not deterministic/);
  });

  it('does not count sleep, has faults after it, and still ends a workload that hangs', async () => {
    let hasSlept = false;
    const run = runWithFaults({
      ...ALONE,
      timeoutMs: 10_000,
      async workload(_, { sleep }) {
        await sleep(900_000);
        hasSlept = true;
        await new Promise(() => undefined);
      },
    });
    await rejects(run, /faults: ([^,]+, ){23}[^,]+\): not within 10000 ms/);
    expect(hasSlept).to.equal(true);
  });
});
