/**
 * The tests of the RDMA driver as a program of its own, which ../rdma-tests packs into one file for the emulated machine: there
 * each module that is loaded takes a tenth of a second.
 *
 *   emulated [SUITE...]   ring, transport; missing: all
 */
import Mocha from 'mocha';
import { flushAndExit } from '../../../../core/platform/process-end.js';

const SUITES: Readonly<Record<string, () => Promise<unknown>>> = {
  ring: () => import('../../../core/totem/net/verbs-ring.lab.js'),
  transport: () => import('../../../core/totem/net/verbs.lab.js'),
};

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SUITES);
const mocha = new Mocha({ timeout: 300_000, color: false });
mocha.suite.emit(Mocha.Suite.constants.EVENT_FILE_PRE_REQUIRE, globalThis, '', mocha);
for (const name of names) {
  const load = SUITES[name];
  if (load === undefined) throw new Error(`there is no suite "${name}": there are ${Object.keys(SUITES).join(', ')}`);
  await load();
}
mocha.run((failures) => flushAndExit(failures === 0 ? 0 : 1));
