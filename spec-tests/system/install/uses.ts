/** Checks that use the installed package as an application does. */
import { expect } from 'chai';
import type { Project } from './project.js';

/** Node.js cannot run an enum, nor find step.ts under this name. */
const SERVICE = `import { isMainThread } from 'node:worker_threads';
import { defineService } from 'chorale/sdk';
import { step } from './step.js';
enum Key { Sum = 'sum' }
export default defineService({
  name: 'sum',
  changes: {
    add({ state }): number {
      state.set(Key.Sum, ((state.get(Key.Sum) as number | undefined) ?? 0) + step);
      return state.get(Key.Sum) as number;
    },
    exit: () => process.exit(3),
    fail() {
      throw new Error('on purpose');
    },
  },
  reads: { where: () => [process.platform, isMainThread, import.meta.url.split('/').at(-1)] },
});`;

const CLIENT = `import { connect } from 'chorale';
const cluster = await connect();
await cluster.map.set('color', 'red');
const token = await cluster.withLock('lock', ({ token }) => token);
await cluster.queue('jobs').add('job');
const first = async (items) => {
  for await (const { data } of items) return data;
};
const job = await first(cluster.queue('jobs').take());
const subscription = cluster.topic('news').subscribe();
await cluster.topic('news').publish('hello');
const heard = await first(subscription);
const exit = await cluster.call('sum', 'exit').catch(({ message }) => /process.exit/.test(message));
console.log(JSON.stringify([token > 0, job, heard, exit, await cluster.call('sum', 'add'), await cluster.call('sum', 'where')]));
await cluster.close();`;

export const COUNTER = `import { defineService } from 'chorale/sdk';
export default defineService({
  name: 'counter',
  changes: { add: ({ state }) => (state.set('count', (state.get('count') ?? 0) + 1), state.get('count')) },
});`;

/** A service in TypeScript runs on the development node, is reloaded, and keeps its state. Another one is deployed there. */
export async function develops(project: Project, platform: string): Promise<void> {
  project.write('sum.ts', SERVICE);
  project.write('step.ts', 'export const step: number = 1;');
  const dev = await project.develop('sum.ts', '--state-dir', 'state');
  await dev.err.find(/sum is loaded from files.*sum.ts uses import.meta.url/);
  const where = [platform, false, 'sum.ts'];
  expect(JSON.parse(await project.script(CLIENT))).to.deep.equal([true, 'job', 'hello', true, 1, where]);
  project.write('step.ts', 'export const step: number = ;');
  await dev.err.find(/^step\.ts:1:/);
  expect(dev.err.text).to.include('keeps its previous code');
  project.write('step.ts', 'export const step: number = 10;');
  await dev.out.find(/restarted/);
  process.kill(-dev.child.pid!, 'SIGKILL');
  await dev.finished;

  // It can now be deployed, with the state that it has.
  project.write('sum.ts', SERVICE.replace('import.meta.url', "''"));
  const again = await project.develop('sum.ts', '--state-dir', 'state');
  expect(await project.output('chorale', 'map', 'get', 'color')).to.include('red');
  expect(await project.output('chorale', 'service', 'call', 'sum', 'add')).to.equal('11');
  project.write('counter.ts', COUNTER);
  await project.output('chorale', 'service', 'deploy', 'counter.ts');
  expect(await project.output('chorale', 'service', 'call', 'counter', 'add')).to.equal('1');
  await project.output('chorale', 'leave');
  expect((await again.finished).code, again.err.text).to.equal(0);
}

export async function simulates(project: Project): Promise<void> {
  project.write('counter.js', COUNTER);
  const text = await project.script(`import { runWithFaults } from 'chorale/testing';
import counter from './counter.js';
await runWithFaults({
  services: [counter],
  seeds: 1,
  workload: (cluster) => cluster.service(counter).add(),
  check: async (cluster) => console.log(await cluster.service(counter).add()),
});`);
  expect(text.split('\n').sort()).to.deep.equal(['4', '5', '6']);
}

/** An embedded node stores a value and a service's state, which the next one reads. */
export async function embeds(project: Project): Promise<void> {
  project.write('counter.js', COUNTER);
  const text = `import { startNode } from 'chorale';
const cluster = await startNode({ stateDir: 'embedded', services: ['./counter.js'] });
console.log((await cluster.map.get('color'))?.value, await cluster.call('counter', 'add'));
await cluster.map.set('color', 'red');
await cluster.close();`;
  expect([await project.script(text), await project.script(text)]).to.deep.equal(['undefined 1', 'red 2']);
}
