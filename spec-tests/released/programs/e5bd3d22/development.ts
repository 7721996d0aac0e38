import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { connect } from 'chorale';

const folder = resolve(mkdtempSync('bank-'));
const sourceWith = (step: string): string => `
import { readFileSync } from 'node:fs';
import { defineService } from 'chorale/sdk';
class Account {
  static open = () => new Account();
}
const step = ${step};
export default defineService({
  name: 'bank',
  id: 51,
  changes: { pay: ({ state }) => state.set(Account.name, (state.get(Account.name) ?? 0) + step) },
  reads: { balance: ({ state }) => state.get('Account') },
});`;

async function unusedPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** Runs a development node with this code, pays once for each idempotency key, and returns the balance. */
async function balanceAfter(source: string, keys: readonly string[]): Promise<unknown> {
  writeFileSync(`${folder}/bank.js`, source);
  const port = await unusedPort();
  const words = ['dev', `${folder}/bank.js`, '--state-dir', `${folder}/state`, '--http', `${port}`];
  const dev = spawn(process.execPath, ['node_modules/chorale/dist/core/cli/chorale.js', ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(dev, 'close');
  try {
    let output = '';
    const ready = new Promise((done) => dev.stdout.on('data', (text) => /is ready/.test((output += text)) && done(0)));
    await Promise.race([ready, ended]);
    const token = readFileSync(/ is in (.*)\.$/m.exec(output)![1]!, 'utf8').trim();
    await using cluster = await connect();
    await cluster.call('bank', 'balance');
    for (const key of keys) {
      const headers = { authorization: `Bearer ${token}`, 'idempotency-key': key };
      const response = await fetch(`http://127.0.0.1:${port}/v1/services/bank/pay`, { method: 'POST', headers });
      assert.equal(response.status, 200, await response.text());
    }
    return await cluster.call('bank', 'balance');
  } finally {
    dev.kill('SIGINT');
    await ended;
  }
}

assert.equal(await balanceAfter(sourceWith('1'), ['"a"', '"a"', '"b"']), 2);
// The state directory keeps the state and the results, and the code comes from the file.
writeFileSync(`${folder}/step`, '10');
const fromFile = "Number(readFileSync(new URL('./step', import.meta.url)))";
assert.equal(await balanceAfter(sourceWith(fromFile), ['"b"', '"c"']), 12);
