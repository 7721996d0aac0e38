// @cpus 2
// @needs root tc
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { needsReleases } from '../released/builds.js';
import { SUPPORTED_RELEASES } from '../released/releases.js';
import { endProcess } from '../../support/end-process.js';
import { eventually } from '../../support/wait.js';
import { TODAY, programOf } from './daemons/host.js';
import { RealOperator } from './daemons/real-operator.js';
import { raiseSessionPriority } from './daemons/session-priority.js';
import { PATIENCE_MS } from './daemons/workloads.js';
import { PROCEDURES } from './procedures.js';

for (const { version, commit } of SUPPORTED_RELEASES)
  describe(`a rolling upgrade from ${version} on real daemons`, function () {
    testRelease(this, commit);
  });

function testRelease(suite: Mocha.Suite, commit: string): void {
  needsLab(suite);
  raiseSessionPriority(suite, -10);
  needsReleases(commit);
  suite.timeout(1_800_000);

  it('holds under load, with AMF, fencing, a deployed service and a satellite', async () => {
    const procedure = PROCEDURES.find(({ beginsWith }) => beginsWith === commit)!;
    const logs = mkdtempSync(join(tmpdir(), 'chorale-procedure-'));
    const operator = new RealOperator({ size: 3, hasDevice: false }, procedure, logs);
    const satellite = operator.spare;
    const results: string[] = [];
    const isServed = (): Promise<unknown> => {
      const before = results.length;
      return eventually('calls through the satellite', () => results.length > before + 20, PATIENCE_MS);
    };
    try {
      await operator.setUp(true);
      await operator.host(1).chorale(`service deploy ${programOf('tally')}`);
      await satellite.start();
      const client = satellite.spawn('tally', [process.execPath, programOf('tally-client')], (line) =>
        results.push(line),
      );
      await isServed();

      await procedure.run(operator);
      await isServed();
      await satellite.stop(true);
      satellite.release = TODAY;
      await satellite.start();
      await isServed();

      await operator.settle();
      await endProcess(client, 'SIGKILL');
      expect(operator.workloads.check().violations).to.deep.equal([]);
      expect(results, 'each call has run once').to.deep.equal(results.map((_, at) => `${at + 1}`));
    } catch (error) {
      console.log(`      the logs are in ${logs}`);
      throw error;
    } finally {
      await satellite.powerOff();
      await operator.close();
    }
    rmSync(logs, { recursive: true });
  });
}
