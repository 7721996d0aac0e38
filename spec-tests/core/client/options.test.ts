import { expect } from 'chai';
import { openCfg } from '../../../core/services/cfg/client/index.js';
import { openCmap } from '../../../core/services/cmap/client/index.js';
import { openConfdb } from '../../../core/services/confdb/client/index.js';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { openDirect } from '../../../core/services/direct/client/index.js';
import { openEvs } from '../../../core/services/evs/client/index.js';
import { B_01_01 } from '../../../core/client/library.js';
import { openQuorum } from '../../../core/services/quorum/client/index.js';
import { openVotequorum } from '../../../core/services/votequorum/client/index.js';
import { LckLibrary } from '../../../plugins/lck/client.js';

const path = '/nonexistent/chorale.sock';
const outcome = (opening: Promise<unknown>): Promise<string> => opening.then(String, ({ message }: Error) => message);

describe('the options of a client', () => {
  it('are refused if one is unknown', async () => {
    const options = { path, host: '127.0.0.1', port: 5405 };
    const clients = [openCfg, openCmap, openConfdb, openCpg, openEvs, openQuorum, openVotequorum];
    const openings = [...clients.map((open) => open(options)), openDirect('name', options)];
    for (const text of await Promise.all([...openings, new LckLibrary(options).initialize({}, B_01_01)].map(outcome))) {
      expect(text).to.match(/INVALID_PARAM.*unknown option "host".*path, instance, timeoutMs/);
    }
  });

  it('may be those of the client itself, or undefined', async () => {
    const unset = { path, host: undefined };
    const openings = [openCmap({ path, map: 'stats' }), openCpg({ path, ringAtJoin: true }), openCfg(unset)];
    for (const text of await Promise.all([...openings, openDirect('name', { path, port: 0 })].map(outcome))) {
      expect(text).to.contain('no daemon listens');
    }
  });
});

describe('a client without a daemon', () => {
  it('suggests Corosync only for a service that Corosync has', async () => {
    expect(await outcome(openCpg({ path }))).to.match(/start choraled or corosync$/);
    expect(await outcome(openEvs({ path }))).to.match(/start choraled$/);
  });
});
