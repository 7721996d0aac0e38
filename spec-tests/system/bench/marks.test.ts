import { expect } from 'chai';
import { marksOf, medianOf } from '../../../bench/calls/marks.js';

describe('the marks in the table of calls', () => {
  const small = { bytes: 1000, mean: 100, p50: 100, p99: 500 };

  it('show a p99 above five times the median', () => {
    expect(marksOf(small)).to.deep.equal([]);
    expect(marksOf({ ...small, p99: 680 })).to.deep.equal(['tail 6.8']);
  });

  it('ignore a minority of slow runs', () => {
    const slow = { ...small, p99: 5000 };
    expect(marksOf(medianOf([slow, small, small, slow, small]))).to.deep.equal([]);
    expect(marksOf(medianOf([slow, small, slow, slow, small]))).to.deep.equal(['tail 50.0']);
  });

  it('scale the growth of the mean time to twice the bytes', () => {
    expect(marksOf({ ...small, bytes: 4000, mean: 480 }, small)).to.deep.equal([]);
    expect(marksOf({ ...small, bytes: 4000, mean: 900 }, small)).to.deep.equal(['cliff 3.0']);
  });
});
