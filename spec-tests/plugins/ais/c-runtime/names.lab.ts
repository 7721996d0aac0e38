import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { socketName } from '../../../../core/client/protocol/libqb/names.js';
import { instancePath } from '../../../../core/client/protocol/socket-path.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';

const SOURCE = fileURLToPath(new URL('names.c', import.meta.url));
const NATIVE = fileURLToPath(new URL('../../../../native/ais/src', import.meta.url));

describe('the daemon that programs in C find', function () {
  let directory = '';

  before(function () {
    const isOwnPlace = existsSync('/etc/libqb/force-filesystem-sockets');
    if (isOwnPlace || (spawnSync('cc', ['--version']).status !== 0 && process.env['CI'] !== 'true')) this.skip();
    directory = mkdtempSync(join(tmpdir(), 'c-names-'));
    const words = ['-std=gnu11', '-Wall', '-Wextra', '-Werror', `-I${NATIVE}`, '-o', join(directory, 'names')];
    execFileSync('cc', [...words, SOURCE, join(NATIVE, 'daemon.c')], { stdio: 'inherit' });
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  const environments: readonly Readonly<Record<string, string>>[] = [
    {},
    { CHORALE_SOCKET: '', CHORALE_RUN_DIR: '' },
    { CHORALE_RUN_DIR: '/srv/cluster' },
    { CHORALE_SOCKET: '/run/chorale/choraled.sock' },
    { CHORALE_SOCKET: '/run/chorale/choraled-east.sock', CHORALE_RUN_DIR: '/srv/cluster' },
    { CHORALE_SOCKET: '/srv/cluster/choraled-east.sock' },
  ];
  for (const environment of environments) {
    const given = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    it(`is that of programs in TypeScript, ${given.join(' ') || 'without a word of it'}`, () => {
      // What decides this user's own directory is the same for both.
      const { XDG_RUNTIME_DIR, TMPDIR } = process.env;
      const own = Object.entries({ XDG_RUNTIME_DIR, TMPDIR }).filter(([, value]) => value !== undefined);
      const env = { ...(Object.fromEntries(own) as Record<string, string>), ...environment };
      const name = execFileSync(join(directory, 'names'), [], { env, encoding: 'utf8' });
      // libqb puts the sign of an abstract name before it.
      expect(`@${name.trim()}`).to.equal(socketName('lck', { path: instancePath(undefined, env) }).replace(/^@?/, '@'));
    });
  }
});
