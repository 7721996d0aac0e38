import { expect } from 'chai';
import { openCfg } from '../../core/client/cfg/index.js';
import { openCmap } from '../../core/client/cmap/index.js';
import { openConfdb } from '../../core/client/confdb/index.js';
import { openCpg } from '../../core/client/cpg/index.js';
import { openDirect } from '../../core/client/direct/index.js';
import { openEvs } from '../../core/client/evs/index.js';
import { B_01_01 } from '../../core/client/library.js';
import { openQuorum } from '../../core/client/quorum/index.js';
import { openVotequorum } from '../../core/client/votequorum/index.js';
import { LckLibrary } from '../../plugins/lck/client.js';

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
