import { PassThrough } from 'node:stream';
import { expect } from 'chai';
import { silentLogger, type Logger } from '../../../core/base/logger.js';
import { HttpService, type HttpAnswers } from '../../../core/daemon/monitoring/http/http-service.js';
import { freePort } from '../../../core/platform/free-port.js';
import { Lines } from '../cli/lines.js';

describe('daemon: the thread that serves HTTP', () => {
  it('says what went wrong with an answer, and harms nobody', async () => {
    const port = await freePort(['127.0.0.1']);
    const said = new PassThrough();
    const log: Logger = { ...silentLogger, log: (severity, text) => void said.write(`${severity} ${text}\n`) };
    const priorities: boolean[] = [];
    const native = {
      setChildrenOrdinary: (ordinary: boolean) => void priorities.push(ordinary),
      areChildrenOrdinary: () => false,
    };
    const answers = {
      alive: () => null,
      ready: () => {
        throw new Error('nobody knows');
      },
      // No thread can be sent a function.
      node: () => () => undefined,
    } as unknown as HttpAnswers;
    const service = new HttpService({ host: '127.0.0.1', port }, answers, native, log);
    await service.start();
    try {
      expect(priorities, 'the thread has no real-time priority').to.deep.equal([true, false]);
      await new Lines(said).find(/^info HTTP is served/);
      const ask = async (path: string): Promise<string> => {
        const answer = await fetch(`http://127.0.0.1:${port}${path}`);
        return `${answer.status} ${await answer.text()}`;
      };
      expect(await ask('/readyz')).to.equal('503 nobody knows\n');
      expect(await ask('/metrics')).to.match(/^503 .*could not be cloned/);
      expect(await ask('/healthz')).to.equal('200 the daemon is running\n');
    } finally {
      service.close();
    }
  });
});
