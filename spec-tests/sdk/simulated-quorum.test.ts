import { expect } from 'chai';
import { SimulatedCluster } from 'chorale/testing';
import { tagsPlugin } from '../satellites/user-plugins.js';

describe('a SimulatedCluster whose partitions are all quorate', () => {
  it('warns once of an engine that requires quorum, unless the test has chosen that', () => {
    const warningsWith = (requireQuorum: boolean, options = {}): unknown[] => {
      const cluster = new SimulatedCluster({
        nodes: [1, 2],
        plugins: () => [tagsPlugin({ requireQuorum })],
        ...options,
      });
      const [{ emitWarning }, warnings] = [process, [] as unknown[]];
      process.emitWarning = (warning) => void warnings.push(warning);
      try {
        cluster.start();
        cluster.partition([1], [2]);
        cluster.block([1], [2]);
        return warnings;
      } finally {
        process.emitWarning = emitWarning;
        cluster.close();
      }
    };
    expect(warningsWith(true)).to.have.length(1);
    expect([...warningsWith(false), ...warningsWith(true, { coreServices: false })]).to.deep.equal([]);
  });
});
