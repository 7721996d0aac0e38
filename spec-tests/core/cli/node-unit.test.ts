import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { messageOf } from '../../../core/base/errors.js';
import { enableAndStart } from '../../../core/client/command/systemd/node-unit.js';

describe("the first start of a node's unit", () => {
  const { PATH } = process.env;
  let folder: string;

  beforeEach(() => (process.env['PATH'] = folder = mkdtempSync(join(tmpdir(), 'node-unit-'))));
  afterEach(() => {
    process.env['PATH'] = PATH;
    rmSync(folder, { recursive: true });
  });

  for (const [title, state, code, calls] of [
    ['follows its enabling, which adds an alias', 'disabled', 0, 'show enable start'],
    ['leaves it disabled after a failure', 'disabled', 1, 'show enable start disable'],
    ['leaves it enabled after a failure if it was so before', 'enabled', 1, 'show enable start'],
  ] as const)
    it(title, async () => {
      const script = `#!/bin/sh\nprintf "$2 " >> ${folder}/calls\ncase $2 in show) echo ${state};; start) exit ${code};; esac\n`;
      writeFileSync(join(folder, 'systemctl'), script, { mode: 0o755 });
      const outcome = await enableAndStart('example.service').then(() => 'started', messageOf);
      expect(outcome).to.contain(code === 0 ? 'started' : '"systemctl start example.service" failed');
      expect(readFileSync(join(folder, 'calls'), 'utf8').trim()).to.equal(calls);
    });
});
