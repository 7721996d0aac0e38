import { expect } from 'chai';
import { Backlogs } from '../../../../../core/daemon/ipc/backlogs.js';

describe('pauses for clients with a backlog (core/totem/performance.md)', () => {
  let backlogs: Backlogs<typeof client>;
  let isBusy: boolean;
  /** The bytes that the client reads per pause, and the free bytes in its buffer. */
  let readsBytes: number;
  let room: number;
  let pauses: number;
  const client = {
    queuedBytes: 0,
    isFarBehind: false,
    flush(): boolean {
      this.queuedBytes = Math.max(0, this.queuedBytes - room);
      room = 0;
      return this.queuedBytes === 0;
    },
  };

  function pausesIn(wakeups: number): number {
    pauses = 0;
    for (let i = 0; i < wakeups; i++) backlogs.pauseForReaders();
    return pauses;
  }

  beforeEach(() => {
    [isBusy, readsBytes, room, client.queuedBytes] = [true, 10, 0, 1000];
    client.isFarBehind = false;
    const yieldFor = (): void => {
      pauses++;
      room += readsBytes;
    };
    backlogs = new Backlogs(() => undefined, { areAllBusy: () => isBusy, yieldFor });
    backlogs.add(client);
  });

  afterEach(() => backlogs.close());

  it('let a reader catch up, delay each wake-up once, and end with the backlog', () => {
    expect(pausesIn(1)).to.equal(1);
    expect(pausesIn(1000)).to.equal(99);
    expect(client.queuedBytes).to.equal(0);
  });

  it('end soon if the client does not read', () => {
    readsBytes = 0;
    expect(pausesIn(1000)).to.equal(8);
  });

  it('are not made for a reader that is far behind', () => {
    client.isFarBehind = true;
    expect(pausesIn(1000)).to.equal(0);
  });

  it('are not made while a CPU is free', () => {
    isBusy = false;
    expect(pausesIn(1000)).to.equal(0);
  });
});
