import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { Lines } from '../../core/cli/lines.js';
import { CHORALE, start } from '../../core/cli/processes.js';
import { AIS_SERVICES, programsOnPage } from './ais-programs.js';

const ROOT = resolve(import.meta.dirname, '../../..');

describe("the programs of the SA Forum services' pages", () => {
  let directory: string;
  let stop: () => Promise<unknown>;
  const env = () => ({ CHORALE_RUN_DIR: directory, TMPDIR: directory });

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-pages-'));
    mkdirSync(join(directory, 'node_modules'));
    symlinkSync(ROOT, join(directory, 'node_modules/chorale'));
    const dev = start(CHORALE, ['dev', ...AIS_SERVICES.map((service) => `chorale/${service}`)], env());
    const [out, err, closed] = [new Lines(dev.stdout), new Lines(dev.stderr), once(dev, 'close')];
    stop = () => (dev.kill('SIGINT'), closed);
    await out.find(/is ready/).catch(() => expect.fail(err.text));
  });
  after(() => stop().then(() => rmSync(directory, { recursive: true })));

  for (const page of ['common', ...AIS_SERVICES]) {
    it(`of ${page}.md print what it says`, async () => {
      const examples = programsOnPage(page);
      expect(examples).to.have.length.above(0);
      for (const { file, code, output } of examples) {
        writeFileSync(join(directory, file), code);
        const options = { cwd: directory, env: { ...process.env, ...env() }, timeout: 60_000 };
        expect(await promisify(execFile)(process.execPath, [file], options)).to.deep.equal({
          stdout: output,
          stderr: '',
        });
      }
    });
  }
});
