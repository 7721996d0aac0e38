import { expect } from 'chai';
import type { ClusterConfig } from '../../../core/daemon/config/model.js';
import type { DaemonActions } from '../../../core/daemon/parts/dependencies.js';
import { Composition, definePart, type Part } from '../../../core/daemon/parts/part.js';
import { NO_RECORDER, recorderPart } from '../../../core/daemon/parts/recorder.js';
import { reloadParts } from '../../../core/daemon/parts/reload.js';
import { actionsPart } from '../../../core/daemon/parts/services.js';
import { ringNode } from '../../../core/roles/ring-node.js';
import type { Plugin } from '../../../core/host/contract/plugin.js';
import { silentLogger } from '../../../core/base/logger.js';
import { conf, load } from './config/host.js';
import { notingPlugin } from '../host/plugins.js';
import { FakeClock } from '../../support/fake-clock.js';

/** The names of the services that a ring node of this configuration starts with, and what it logs. */
async function servicesOf(config: ClusterConfig, others: Plugin[] = []): Promise<{ names: string[]; log: string[] }> {
  const log: string[] = [];
  const configured = others.map((plugin) => ({ plugin: { service: plugin.name, place: '' }, request: { plugin } }));
  const daemon = new Composition(config, () => ({ enabled: () => true, log: (_, text) => log.push(text) }), configured);
  daemon.bind(recorderPart, { ...NO_RECORDER, clock: new FakeClock() });
  daemon.bind(actionsPart, { actions: {} as DaemonActions });
  const { plugins } = await daemon.build(ringNode.parts, 'replay');
  return { names: plugins.map(({ plugin }) => plugin.service.name), log };
}

describe('the services of a ring node', () => {
  it('share keys, unless that is turned off, or the node is from an older recording', async () => {
    const { config } = await load(conf());
    expect(await servicesOf(config)).to.deep.include({ log: [] });
    expect((await servicesOf(config)).names).to.include('clustermap');
    const off = await load(conf({ rest: 'system {\ncluster_map: no\n}\n' }));
    expect((await servicesOf(off.config)).names).to.not.include('clustermap');
    const recorded = { ...config, system: { ...config.system, clusterMap: undefined } } as unknown as ClusterConfig;
    expect((await servicesOf(recorded)).names).to.not.include('clustermap');
  });

  it('leave their id to a plugin that has it, and log what that costs', async () => {
    const { config } = await load(conf());
    const { names, log } = await servicesOf(config, [notingPlugin('mine', 47).plugin]);
    expect(names).to.include('cmap').and.not.include('clustermap');
    expect(log).to.have.length(1);
    expect(log[0]).to.match(/service mine has id 47.*another id/);
  });
});

describe('the parts of a daemon', () => {
  it('are built once, on first use, and are called in the order of the list', async () => {
    const built: Part[] = [];
    const second = definePart('second', (): Part => built[built.push({}) - 1]!);
    const first = definePart('first', (daemon): Part => (daemon.get(second), built[built.push({}) - 1]!));
    const daemon = new Composition((await load(conf())).config, () => silentLogger, []);
    await daemon.build([first, second], 'create');
    expect(daemon.parts).to.have.ordered.members(built.reverse()).and.have.length(2);
  });

  for (const [failing, expected] of [
    ['', 'prepare a, prepare b, prepare c, prepared, commit a, commit b, commit c'],
    ['prepare b', 'prepare a, abort a false'],
    ['commit b', 'prepare a, prepare b, prepare c, prepared, commit a, abort a true, abort b false, abort c false'],
  ] as const) {
    it(`reload in two phases when ${failing || 'nothing'} fails`, async () => {
      const steps: string[] = [];
      const step = (text: string): void => (text === failing ? expect.fail(text) : void steps.push(text));
      const parts = ['a', 'b', 'c'].map((name): Part<string> => ({
        prepareReload: () => (step(`prepare ${name}`), name),
        commitReload: (_next, prepared) => step(`commit ${prepared}`),
        abortReload: (prepared, committed) => step(`abort ${prepared} ${committed}`),
      }));
      const reloaded = reloadParts(parts, {} as ClusterConfig, () => step('prepared'));
      expect(await reloaded.then(() => '').catch((error: Error) => error.message)).to.equal(failing);
      expect(steps.join(', ')).to.equal(expected);
    });
  }
});
