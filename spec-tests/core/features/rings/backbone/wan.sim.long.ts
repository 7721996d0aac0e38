import { expect } from 'chai';
import { RotationEstimate, backboneParameters } from '../../../../../core/features/rings/backbone/timeouts.js';
import { LOSSES, RATE, expectAllDelivered, fourSites } from './wan-checks.js';
import { Latencies, Wan } from './wan.js';

describe('rings across a WAN', () => {
  let wan: Wan;
  afterEach(() => wan?.close());

  for (const [name, lose] of Object.entries(LOSSES)) {
    it(`carry 2,000 messages of 1 kB a second between four sites 50 ms apart, with ${name}`, () => {
      wan = fourSites(1, 2, lose);
      expect(wan.run(3, RATE), 'messages refused').to.equal(0);
      expectAllDelivered(wan);
      expect(wan.wide.percentile(0.5)).to.be.within(100, 500);
    });
  }

  it('hold no sender back after a short outage', () => {
    wan = fourSites(1, 2);
    wan.run(3, RATE);
    const restore = wan.onLines({ kind: 'loss', probability: 1 });
    expect(wan.run(1, RATE), 'messages refused in the outage').to.equal(0);
    restore();
    expect(wan.run(3, RATE), 'messages refused after it').to.equal(0);
    expectAllDelivered(wan);
  });

  it("lengthen the backbone's timeouts when the lines become slow", () => {
    wan = new Wan({ seed: 1, sites: 2, nodesEach: 2, oneWayMs: 5 });
    wan.connect();
    const timeouts = (): number[] => wan.nodes.map(({ connector }) => connector.backbone!.view.tokenTimeoutMs);
    expect(timeouts()).to.deep.equal([3000, 3000, 3000, 3000]);
    // In the end a rotation takes longer than the first timeout.
    for (const leastMs of [400, 1200]) {
      wan.onLines({ kind: 'delay', leastMs });
      wan.run(60, 2);
    }
    expectAllDelivered(wan);
    for (const timeout of timeouts()) expect(timeout).to.be.within(15 * 3200, 19 * 3200);
  });

  it('do not lengthen the timeouts for a stalled gateway', () => {
    const estimate = new RotationEstimate();
    const sample = (second: number, measuredMs: number, roundTripMs: number): number => {
      estimate.sample(measuredMs, { rings: [{ name: 'b', roundTripMs }] }, 1000 * second);
      return backboneParameters(estimate.ms, 3000).tokenMs;
    };
    expect([sample(0, 1, 0.2), sample(1, 2500, 900), sample(5, 2500, 900)]).to.deep.equal([3000, 3000, 3000]);
    expect(sample(20, 2500, 0.2)).to.be.below(3500);
  });

  it("keep a site's local latency, whatever the lines do, and their membership through an outage of 2 s", () => {
    wan = new Wan({ seed: 1, sites: 2, nodesEach: 2, oneWayMs: 50 });
    wan.connect();
    const localMs = (seconds: number): number => {
      wan.local = new Latencies();
      wan.run(seconds, 50);
      return wan.local.percentile(0.9);
    };
    const baselineMs = localMs(3);
    const restore = wan.onLines({ kind: 'loss', probability: 1 });
    expect(localMs(2)).to.be.below(1.25 * baselineMs);
    restore();
    expectAllDelivered(wan);
    wan.onLines({ kind: 'loss', probability: 1 });
    expect(localMs(12)).to.be.below(1.25 * baselineMs);
    expect(wan.nodes[0]!.wide.status.rings).to.have.length(1);
  });
});
