import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import type { Store } from '../../../core/base/store.js';
import { FlagStore } from '../../../plugins/rgmanager/local/flag-store.js';
import { FakeClock } from '../../support/fake-clock.js';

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

  const writeShared = (text: string): unknown => files.set('flags', Buffer.from(text));

  it('include the newer ones of the file that releases up to 0.6.0 have shared', () => {
    open(1).save({ 'disabled web': [1, 20], 'frozen db': [1, 20] }, 1);
    expect([...files.keys()]).to.deep.equal(['node1.flags']);
    writeShared('{"disabled web":[0,30],"frozen db":[0,10]}');
    expect(open(1).flags).to.deep.equal({ 'disabled web': [0, 30], 'frozen db': [1, 20] });
  });

  it('take that file until their own is on the disk, and never again', () => {
    writeShared('{"disabled web":[1,20]}');
    const failing: Store = {
      load: files.get.bind(files),
      save: (key, bytes) => void (key !== 'node1.flags' && files.set(key, bytes)),
      kept: () => 'no',
    };
    const interrupted = new FlagStore(1, failing, new FakeClock(), () => undefined);
    interrupted.load(silentLogger);
    interrupted.save(interrupted.flags, 1);

    const store = open(1);
    expect(store.flags).to.deep.equal({ 'disabled web': [1, 20] });
    store.save(store.flags, 1);
    store.save({}, 2);
    expect([open(1).flags, open(2).flags]).to.deep.equal([{}, { 'disabled web': [1, 20] }]);
  });
});
