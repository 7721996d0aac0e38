import { expect } from 'chai';
import { stepsOf } from '../../../bench/compare/plan.js';
import { markdownOf } from '../../../bench/compare/table.js';
import { jobOf, jobsOf, measured, reportWith } from './fixture.js';

describe('the comparison with etcd and NATS', () => {
  const job = jobOf('coordination', 'coordination');
  const rates = (chorale: number, etcd: number) => [
    ...measured(job, 'chorale', 'writesPerSecond', chorale),
    ...measured(job, 'etcd', 'writesPerSecond', etcd),
  ];
  const rowOf = (measurements: ReturnType<typeof rates>): string | undefined =>
    markdownOf(reportWith(['coordination'], measurements), 'chart.svg')
      .split('\n')
      .find((line) => line.includes('64 in flight'));

  it('runs the systems in turns', () => {
    const order = stepsOf(jobsOf('coordination')).map(({ system }) => system);
    expect(order.join(' ')).to.equal('chorale etcd nats nats etcd chorale chorale etcd nats');
  });

  it('meets the goal for the rate only against both', () => {
    const nats = (rate: number) => measured(job, 'nats', 'writesPerSecond', rate);
    expect(rowOf([...rates(40_000, 4000), ...nats(20_000)])).to.match(/\| 10\.00, 2\.00 \| .* \| yes \|$/);
    expect(rowOf([...rates(40_000, 4000), ...nats(25_000)])).to.match(/\| no \|$/);
    expect(rowOf([...rates(40_000, 5000), ...nats(20_000)])).to.match(/\| no \|$/);
  });

  it('gives no verdict without a peer', () => {
    const missing = { ...rates(1, 1)[0]!, system: 'nats', values: undefined!, needs: 'nats-server' } as const;
    expect(rowOf([...rates(40_000, 4000), missing])).to.match(/\| not installed \| .* \| +\|$/);
  });
});
