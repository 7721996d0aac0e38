import { expect } from 'chai';
import { InterfaceWatch } from '../../../../core/totem/net/interface-watch.js';
import { FakeClock } from '../../../support/fake-clock.js';

describe('net: interface watch', () => {
  let states: boolean[];
  let clock: FakeClock;
  let looks: number;
  let answer: () => boolean;
  let watch: InterfaceWatch;

  beforeEach(() => {
    clock = new FakeClock();
    states = [];
    looks = 0;
    answer = () => true;
    watch = new InterfaceWatch(
      clock,
      1000,
      () => {
        looks++;
        return answer();
      },
      (up) => states.push(up),
    );
    watch.start();
  });

  afterEach(() => {
    watch.stop();
  });

  it('looks first after 100 ms, and tells what it sees, up or down', () => {
    clock.advance(99);
    expect([looks, watch.up]).to.deep.equal([0, false]);
    clock.advance(1);
    expect([looks, watch.up, states]).to.deep.equal([1, true, [true]]);
  });

  it('tells that it is down at first, too', () => {
    answer = () => false;
    clock.advance(100);
    expect([watch.up, states]).to.deep.equal([false, [false]]);
  });

  it('looks every downcheck, and tells changes only', () => {
    clock.advance(100);
    clock.advance(1000);
    clock.advance(999);
    expect([looks, states]).to.deep.equal([2, [true]]);
    answer = () => false;
    clock.advance(1);
    expect([looks, states]).to.deep.equal([3, [true, false]]);
    for (let i = 0; i < 5; i++) clock.advance(1000);
    answer = () => true;
    clock.advance(1000);
    expect([looks, states]).to.deep.equal([9, [true, false, true]]);
  });

  it('a look that fails changes nothing and is counted', () => {
    clock.advance(100);
    answer = () => {
      throw new Error('no descriptor left');
    };
    clock.advance(1000);
    expect([watch.up, watch.failures, states]).to.deep.equal([true, 1, [true]]);
    answer = () => false;
    clock.advance(1000);
    expect(states).to.deep.equal([true, false]);
  });

  it('stops, also from inside what it tells', () => {
    watch.stop();
    clock.advance(5000);
    expect(looks).to.equal(0);
    const stopping: InterfaceWatch = new InterfaceWatch(
      clock,
      10,
      () => {
        looks++;
        return true;
      },
      () => stopping.stop(),
    );
    stopping.start();
    clock.advance(100);
    clock.advance(100);
    expect(looks).to.equal(1);
  });
});
