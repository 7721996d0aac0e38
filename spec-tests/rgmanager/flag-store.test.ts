import { expect } from 'chai';
import { silentLogger } from '../../core/base/logger.js';
import { FlagStore } from '../../plugins/rgmanager/local/flag-store.js';
import { FakeClock } from '../support/fake-clock.js';

describe('rgmanager: the stored flags', () => {
  const files = new Map<string, Uint8Array>();

  function open(nodeId: number): FlagStore {
    const store = { load: files.get.bind(files), save: files.set.bind(files) };
    const flags = new FlagStore(nodeId, store, new FakeClock(), () => undefined);
    flags.load(silentLogger);
    return flags;
  }

  afterEach(() => files.clear());

  it('survive a late write of another node with the same state directory', () => {
    const [first, second] = [open(1), open(2)];
    first.save({ 'disabled web': [1, 20] }, 2);
    second.save({ 'disabled web': [0, 10] }, 1);
    expect(open(1).flags).to.deep.equal({ 'disabled web': [1, 20] });
  });

  it('pass to release 0.6.0 and back', () => {
    open(1).save({ 'disabled web': [1, 20] }, 1);
    expect(Buffer.from(files.get('flags')!).toString()).to.equal('{"disabled web":[1,20]}');
    files.set('flags', Buffer.from('{"disabled web":[0,30]}'));
    expect(open(1).flags).to.deep.equal({ 'disabled web': [0, 30] });
  });
});
