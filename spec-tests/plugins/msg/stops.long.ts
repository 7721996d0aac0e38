import { expect } from 'chai';
import { join } from 'node:path';
import { B_01_01, SA_TIME_END, type SaError } from 'chorale/sdk';
import { CreationFlags, MsgLibrary, OpenFlags, type MsgQueue } from '../../../plugins/msg/index.js';
import { TestCluster } from '../../core/cli/processes.js';
import { OLDEST_SUPPORTED_RELEASE } from '../../system/released/releases.js';
import { range } from '../../support/effort.js';
import { eventually } from '../../support/wait.js';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';

const RELEASE = OLDEST_SUPPORTED_RELEASE.commit;
const SENT = range(0, 3000);
const ATTRIBUTES = { creationFlags: CreationFlags.PERSISTENT, size: [1e5, 1e5, 1e5, 1e5], retentionTime: 0n };

describe('MSG on real daemons: a reader with eight pending calls', function () {
  this.timeout(180_000);
  needsReleases(RELEASE);
  let cluster: TestCluster;
  afterEach(() => cluster.close());

  for (const [signal, isMixed] of [
    ['SIGTERM', false],
    ['SIGTERM', true],
    ['SIGKILL', false],
  ] as const) {
    it(`loses nothing when its daemon gets ${signal}${isMixed ? ' beside the oldest supported release' : ''}`, async () => {
      cluster = await TestCluster.make({ nodes: 2, services: ['chorale/msg'] });
      cluster.start(1, [], {}, isMixed ? releasedDaemon(RELEASE) : undefined);
      const daemon = cluster.start(2);
      await daemon.isWith(cluster, [1, 2]);
      const library = (id: number) =>
        new MsgLibrary({ path: join(cluster.runDirectory, `choraled-n${id}.sock`) }).initialize({}, B_01_01);
      const [next, first] = [await library(1), await library(2)];
      const queue = await first.queueOpen('Q', ATTRIBUTES, OpenFlags.CREATE, SA_TIME_END);
      await Promise.all(SENT.map((number) => next.messageSend('Q', { data: `${number}` }, SA_TIME_END)));
      const got: number[] = [];
      const read = async (from: MsgQueue, timeout: bigint): Promise<void> => {
        try {
          for (;;) {
            const { message, redelivered } = await from.messageGet(timeout);
            const number = Number(Buffer.from(message.data).toString());
            if (signal === 'SIGKILL' && redelivered && got.includes(number)) continue;
            if (got.push(number) === 100) daemon.child.kill(signal);
          }
        } catch (error) {
          expect((error as SaError).spec).to.match(/LIBRARY|BAD_HANDLE|TIMEOUT/);
        }
      };
      await Promise.all(range(0, 8).map(() => read(queue, SA_TIME_END)));
      expect(got.length, 'messages before the stop').to.be.below(SENT.length);
      await eventually('the close of the queue', async () => (await next.queueStatusGet('Q')).closeTime !== 0n, 60_000);
      const rest = await next.queueOpen('Q', null, 0, SA_TIME_END);
      await Promise.all(range(0, 32).map(() => read(rest, 0n)));
      await Promise.all([next.finalize(), first.finalize()]);
      expect(got.sort((a, b) => a - b)).to.deep.equal(SENT);
    });
  }
});
