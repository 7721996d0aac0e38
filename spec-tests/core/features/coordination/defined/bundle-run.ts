import { equal } from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../../../../core/base/errors.js';
import { runWithFaults } from '../../../../../core/sdk/testing/faults.js';
import type { ServiceRunResult } from '../../../../system/sim/cluster-run.js';

const PROPERTY = 'bundle: a test runs the code of a deployment, through an upgrade and a long sleep';

const bank = (fields: string): string => `import { defineService } from 'chorale/sdk';
  class Account {}
  export default defineService({ name: 'bank', ${fields}
    changes: { open: ({ state }) => state.set(Account.name, 1) },
    reads: { balance: ({ state }) => state.get(Account.name) },
  });`;

/** The second version imports another class with the name under which the first has stored its balance. */
export async function runBundle(seed: number): Promise<ServiceRunResult> {
  const folder = mkdtempSync(join(tmpdir(), 'chorale-'));
  const file = (name: string, text: string): string => (writeFileSync(join(folder, name), text), join(folder, name));
  const migration = "version: 2, migrate: ({ state }) => state.set('Account', 100 * state.get('Account')),";
  try {
    file('other.js', 'class Account {}; new Account().toString();');
    await runWithFaults({
      nodes: [1],
      seeds: [seed],
      timeoutMs: 60_000,
      services: [file('euros.js', bank(''))],
      async workload(cluster, { deploy, sleep }) {
        await cluster.call('bank', 'open');
        await deploy(file('cents.js', `import './other.js'; ${bank(migration)}`));
        await sleep(300_000);
      },
      check: async (cluster) => equal(await cluster.call('bank', 'balance'), 100),
    });
    return { violations: [] };
  } catch (error) {
    return { violations: [{ property: PROPERTY, text: messageOf(error) }] };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
