import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Machine } from '../../../core/base/machine.js';
import type { Store } from '../../../core/base/store.js';
import { MachineStore, StoredFiles } from '../../../core/daemon/machine/machine-store.js';
import type { Files } from '../../../core/sdk/engine/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import amfPlugin from '../../../plugins/amf/index.js';
import { storePlugin } from '../../../plugins/amf/storage/store.js';
import { wrapEngine } from '../../support/wrap-engine.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { AgentMachine } from './agent-machine.js';

const sectionOf = (name: string): string =>
  `amf {;startupTimeout: 100;application {;name: ${name};nodes: *;component {;name: a;agent: ocf:test:Address;
   parameters: name=${name} label=Größe;};};};`.replaceAll(';', '\n');

/** Release 0.5.0 has overlooked these, or has stored the digest of another text. */
const SPELLINGS: Record<string, (text: string) => string | Buffer> = {
  'in Latin-1': (text) => Buffer.from(text, 'latin1'),
  'in UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'after a byte-order mark': (text) => `\ufeff${text}`,
  'after a no-break space': (text) => `\u00a0${text}`,
  'after a section with a hyphen': (text) => `my-tool {\n}\n${text}`,
  'with a colon before its brace': (text) => text.replace('amf {', 'amf: {'),
  'with a zero-width space': (text) => text.replace('nodes', '\u200bnodes'),
  'with doubled carriage returns': (text) => text.replaceAll('\n', '\r\r\n'),
};

describe("AMF: corosync.conf's section at an upgrade", function () {
  this.timeout(120_000);
  let directory: string;
  before(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-amf-'))));
  after(() => rmSync(directory, { recursive: true }));

  /** Starts a node once with each file, and returns what has run. The first start leaves only the files that 0.5.0 writes. */
  async function startsWith(...contents: (string | Buffer)[]): Promise<string[]> {
    const path = join(directory, 'corosync.conf');
    const files: Files = new StoredFiles(new MachineStore({} as Store, {} as Machine, undefined, path));
    const active: string[] = [];
    const store: Store = { load: () => undefined, save: () => undefined };
    const released = wrapEngine(amfPlugin, (context, create) => create({ ...context, store }));
    const machine = new AgentMachine(1, () => cluster, '');
    const cluster: SimulatedCluster = new MinimalCluster({
      nodes: [1],
      seed: 1,
      parameters: QUICK_RING,
      plugins: () => [...quorumPlugins(1, new Map([[1, 1]])), active.length === 0 ? released : amfPlugin, storePlugin],
      capabilities: () => ({ ...machine.boot(), files: () => files }),
    });
    for (const content of contents) {
      writeFileSync(path, content);
      cluster.start(1);
      await cluster.run(1500);
      active.push([...machine.active].join());
      cluster.crash(1);
      machine.powerOff();
    }
    return active;
  }

  for (const [how, spell] of Object.entries(SPELLINGS)) {
    it(`${how} replaces the stored configuration only after an edit`, async () => {
      const files = ['old', 'old', 'new', 'old'].map((name) => spell(sectionOf(name)));
      expect(await startsWith(sectionOf('stored'), ...files)).to.deep.equal([
        'stored',
        'stored',
        'stored',
        'new',
        'old',
      ]);
    });
  }

  it('in the usual spelling may be edited during the upgrade', async () => {
    expect(await startsWith(sectionOf('stored'), sectionOf('new'))).to.deep.equal(['stored', 'new']);
  });

  it('that was overlooked takes effect if nothing is stored', async () => {
    expect(await startsWith('', `my-tool {\n}\n${sectionOf('old')}`)).to.deep.equal(['', 'old']);
  });
});
