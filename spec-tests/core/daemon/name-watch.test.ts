import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import { withAddress } from '../../../core/daemon/config/host-names.js';
import { reloadConfig } from '../../../core/daemon/config/reload.js';
import { NameWatch } from '../../../core/daemon/name-watch.js';
import { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import { turn } from '../../../core/sdk/testing/turn.js';
import { VirtualClock } from '../../../core/sdk/testing/virtual-clock.js';
import { fakeHost, load, nodelist } from './config/host.js';

const TEXT = `totem {\nversion: 2\ntransport: udpu\n}\n${nodelist('10.0.0.1', 'b', 'c')}`;
const NAMES = { b: ['10.0.0.2'], c: ['10.0.0.3'] };
const loadWith = async (names: typeof NAMES) => (await load(TEXT, { local: ['10.0.0.1'], names })).config;

/** The peers' addresses and the lookups after five seconds. The lookup of a name that `names` lacks hangs. */
async function watched(down: number[], names: Record<string, string[]>) {
  let config = await loadWith(NAMES);
  const scheduler = new Scheduler();
  const host = fakeHost({ names });
  const asked: string[] = [];
  const resolve: typeof host.resolve = (name) => {
    asked.push(name);
    return name in names ? host.resolve(name) : new Promise(() => undefined);
  };
  new NameWatch({
    clock: new VirtualClock(scheduler, 1, (callback) => callback()),
    host: { ...host, resolve },
    log: silentLogger,
    config: () => config,
    isReachable: (nodeId) => !down.includes(nodeId),
    change: async (addresses) => {
      config = addresses.reduce(withAddress, config);
      return true;
    },
  }).configure();
  for (; scheduler.next <= 5000; await turn()) scheduler.step();
  return { asked, addresses: config.nodes.slice(1).map(({ address }) => address) };
}

describe('the host names of a running node', () => {
  it('are not looked up while the ring is complete', async () => {
    expect((await watched([], NAMES)).asked).to.deep.equal([]);
  });

  it('are followed while the lookup of another one hangs, which is not repeated', async () => {
    const { asked, addresses } = await watched([2, 3], { c: ['10.0.0.9'] });
    expect(addresses).to.deep.equal(['10.0.0.2', '10.0.0.9']);
    expect(asked.filter((name) => name === 'b')).to.have.length(1);
  });

  it('keep their address if the answer has no usable one', async () => {
    for (const b of [[], ['127.0.1.1'], ['0.0.0.0'], ['fd00::2'], ['10.0.0.1'], ['10.0.0.3']])
      expect((await watched([2], { b })).addresses, b.join()).to.deep.equal(['10.0.0.2', '10.0.0.3']);
  });

  it('may exchange their addresses', async () => {
    expect((await watched([2, 3], { b: NAMES.c, c: NAMES.b })).addresses).to.deep.equal(['10.0.0.3', '10.0.0.2']);
  });

  it('do not lose an address at once to the outdated name of its last node', async () => {
    expect((await watched([2, 3], { b: NAMES.c, c: NAMES.c })).addresses[0]).to.equal('10.0.0.3');
  });

  it('fail no reload by having another address', async () => {
    const current = await loadWith(NAMES);
    const { config } = reloadConfig(current, await loadWith({ ...NAMES, b: ['10.0.0.9'] }));
    expect(config.nodes).to.deep.equal(current.nodes);
  });
});
