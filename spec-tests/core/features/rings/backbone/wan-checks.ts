import { expect } from 'chai';
import { Latencies, Wan } from './wan.js';

export const RATE = 2000;

/** The conditions of the lines between the sites. Each loses 1 % of the packets. */
export const LOSSES: Readonly<Record<string, (wan: Wan) => void>> = {
  'independent loss': (wan) => void wan.onLines({ kind: 'loss', probability: 0.01 }),
  'bursts of loss': (wan) => wan.loseInBursts(0.01, 50),
};

/** Four connected sites that are 50 ms apart. */
export function fourSites(seed: number, nodesEach: number, lose: (wan: Wan) => void = () => undefined): Wan {
  const wan = new Wan({ seed, sites: 4, nodesEach, oneWayMs: 50 });
  lose(wan);
  wan.connect();
  wan.local = new Latencies();
  return wan;
}

/** Waits for the messages in flight. All nodes must have them all, in one order, and no membership may have changed. */
export function expectAllDelivered(wan: Wan): void {
  const sent = wan.nodes.reduce((sum, one) => sum + one.sent, 0);
  for (let seconds = 0; seconds < 10 && wan.nodes.some(({ delivered }) => delivered < sent); seconds++) wan.run(1);
  expect(wan.events).to.deep.equal([]);
  expect(sent).to.be.above(0);
  for (const { delivered, digest } of wan.nodes)
    expect([delivered, digest]).to.deep.equal([sent, wan.nodes[0]!.digest]);
}
