import { expect } from 'chai';
import { DEFAULT_LOG_LIMITS, DurableLog, type LogLimits } from '../../../../core/replication/storage/durable-log.js';
import { JournalCluster, TINY_LOG } from './journal-cluster.js';

const LINES = 400;

describe('a node that restarts while a snapshot is due', () => {
  const { saveSnapshot } = DurableLog.prototype;
  after(() => (DurableLog.prototype.saveSnapshot = saveSnapshot));

  it('takes it after the replay, so that it replaces the whole log', async () => {
    let logLimits: Partial<LogLimits> = DEFAULT_LOG_LIMITS;
    const cluster = new JournalCluster({ nodes: [1], journal: () => ({ logLimits }) });
    await cluster.together(1);
    const client = cluster.client(1);
    for (let line = 0; line < LINES; line++) await cluster.settled(client.append(`line ${line}`));
    cluster.crash(1);

    const indexes: number[] = [];
    DurableLog.prototype.saveSnapshot = function (index, ...rest) {
      indexes.push(index);
      saveSnapshot.call(this, index, ...rest);
    };
    logLimits = TINY_LOG;
    await cluster.together(1);
    await cluster.append(1, 'after the restart');
    cluster.close();
    expect(indexes[0]).to.be.at.least(LINES);
    expect(indexes).to.have.length(1);
  });
});
