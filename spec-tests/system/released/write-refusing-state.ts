// Records a log with a write that its release has refused, and with an idempotency key in quotes:
// npx tsx spec-tests/system/released/write-refusing-state.ts
import { rejects } from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'chorale';
import { execFileSync } from '../../support/commands.js';
import { releasedDaemon } from './builds.js';
import { ARCHIVE, COMMIT, MAX_KEYS, REFUSED_KEY, refusingNode, sendQuotedKey } from './refusing-state.js';

const STEPS = 100;

const api = await refusingNode();
const { cluster } = api;
try {
  const daemon = cluster.start(1, [], {}, releasedDaemon(COMMIT));
  await daemon.synchronized();
  writeFileSync(join(cluster.directory, 'answer.json'), JSON.stringify(await sendQuotedKey(api)));
  const client = await connect({ path: join(cluster.runDirectory, 'choraled-n1.sock') });
  // The key above is the first.
  for (let first = 1; first < MAX_KEYS; first += STEPS) {
    const length = Math.min(STEPS, MAX_KEYS - first);
    await client.map.transaction(Array.from({ length }, (_, at) => ({ set: `k${first + at}`, value: 1 })));
  }
  await rejects(client.map.set(REFUSED_KEY, 1), { code: 'LIMIT_EXCEEDED' });
  // A later commit takes the refused write into the part of the log that is known to be committed.
  await client.map.set('k1', 2);
  await client.close();
  await daemon.kill();
  execFileSync('tar', ['-czf', ARCHIVE, '--exclude=fdata*', '-C', cluster.directory, 'state-1', 'answer.json']);
} finally {
  await cluster.close();
}
