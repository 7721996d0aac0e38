import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { spawnSync } from '../../../../support/commands.js';
import { RUN_SEED } from '../../../../support/effort.js';
import { programFile } from '../../../../support/program-file.js';

const PROGRAM = fileURLToPath(new URL('stray-writes.ts', import.meta.url));
const seed = RUN_SEED;

/** The long tests write to every word: `npm run search -- long`. */
describe('stray writes into the memory that a client and the daemon share', () => {
  for (const [writer, other] of [
    ['client', 'daemon'],
    ['daemon', 'client'],
  ] as const) {
    it(`by the ${writer} do not end the ${other}`, () => {
      const { stdout, stderr, signal } = spawnSync(
        process.execPath,
        [...programFile(PROGRAM), writer, `${seed}`, '1000'],
        { encoding: 'utf8', timeout: 120_000 },
      );
      expect(stdout, `CHORALE_SEED=${seed}: ended by ${signal}: ${stderr}`).to.match(/^\{"words":\d{2}/);
    });
  }
});
