import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import type { ClusterConfig } from '../../../core/daemon/config/model.js';
import type { DaemonActions } from '../../../core/daemon/parts/dependencies.js';
import {
  Composition,
  definePart,
  defineKey,
  later,
  optional,
  type Part,
  type PartDefinition,
} from '../../../core/daemon/parts/part.js';
import { NO_RECORDER, recorderPart } from '../../../core/daemon/parts/recorder.js';
import { reloadParts } from '../../../core/daemon/parts/reload.js';
import { actionsPart } from '../../../core/daemon/parts/services.js';
import { ringNode } from '../../../core/roles/ring-node.js';
import type { Plugin } from '../../../core/host/contract/plugin.js';
import { silentLogger } from '../../../core/base/logger.js';
import { replayedKeysKey } from '../../../core/daemon/parts/exposure.js';
import { KeyIds } from '../../../core/services/cfg/key-store.js';
import { conf, load } from './config/host.js';
import { notingPlugin } from '../host/plugins.js';
import { FakeClock } from '../../support/fake-clock.js';

/** The names of the services that a ring node of this configuration starts with, and what it logs. */
async function servicesOf(config: ClusterConfig, others: Plugin[] = []): Promise<{ names: string[]; log: string[] }> {
  const log: string[] = [];
  const configured = others.map((plugin) => ({ plugin: { service: plugin.name, place: '' }, request: { plugin } }));
  const daemon = new Composition(config, () => ({ enabled: () => true, log: (_, text) => log.push(text) }), configured);
  daemon.bind(recorderPart, { ...NO_RECORDER, clock: new FakeClock() });
  daemon.bind(replayedKeysKey, new KeyIds(undefined));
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
  async function built(...definitions: PartDefinition[]): Promise<Composition> {
    const daemon = new Composition((await load(conf())).config, () => silentLogger, []);
    await daemon.build(definitions, 'create');
    return daemon;
  }

  it('are built once, after the parts that they use, and are called in the order of the list', async () => {
    const parts: Part[] = [];
    const create = (): Part => parts[parts.push({}) - 1]!;
    const second = definePart('second', { create });
    const daemon = await built(definePart('first', { uses: { second }, create }), second);
    expect(daemon.parts).to.have.ordered.members(parts.reverse()).and.have.length(2);
  });

  it('get undefined for an optional part that the role lacks, and are refused without a required one', async () => {
    const absent = definePart('absent', { create: (): Part => ({}) });
    const create = (_daemon: unknown, uses: object): Part & { uses: object } => ({ uses });
    const tolerant = definePart('tolerant', { uses: { absent: optional(absent) }, create });
    expect((await built(tolerant)).get(tolerant).uses).to.deep.equal({ absent: undefined });
    await rejects(built(definePart('strict', { uses: { absent }, create })), /absent/);
  });

  it('can use each other if one declares the other as a getter', async () => {
    const key = defineKey<{ readonly first: Part }>('second');
    const first = definePart('first', {
      uses: { second: later(key) },
      create: (_daemon, uses) => ({ ...uses, services: [] }),
    });
    const second = definePart(key, { uses: { first }, create: (_daemon, uses) => ({ ...uses, services: [] }) });
    const part = (await built(first, second)).get(first);
    expect(part.second().first).to.equal(part);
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
