// @cpus 2
// @parts 7
// @needs root tc corosync-qdevice corosync-qnetd
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { PROCEDURES } from '../procedures/procedures.js';
import { RealOperator, type Shape } from './daemons/real-operator.js';
import { PATIENCE_MS } from './daemons/workloads.js';
import { raiseSessionPriority } from './daemons/session-priority.js';

const CLUSTERS: Record<string, Shape> = {
  'three nodes': { size: 3, hasDevice: false },
  'two nodes with a quorum device': { size: 2, hasDevice: true },
};
const KEPT_LOGS = process.env['CHORALE_LAB_LOGS'];
const LIMIT_MS = 3 * PATIENCE_MS;
const SHOWN_VIOLATIONS = 20;

describe('planned work on real daemons', function () {
  needsLab(this);
  raiseSessionPriority(this, -10);
  // The first upgrade builds the release.
  this.timeout(1_800_000);

  for (const [cluster, shape] of Object.entries(CLUSTERS)) {
    for (const procedure of PROCEDURES) {
      const title = `${cluster}: ${procedure.name}`;
      it(title, async () => {
        if (KEPT_LOGS !== undefined) mkdirSync(KEPT_LOGS, { recursive: true });
        const logs = mkdtempSync(join(KEPT_LOGS ?? tmpdir(), 'chorale-procedure-'));
        const operator = new RealOperator(shape, procedure, logs);
        const run = async (): Promise<string[]> => {
          await operator.setUp();
          await procedure.run(operator);
          await operator.settle();
          return [];
        };
        try {
          const errors = await Promise.race([
            run().catch((error: unknown) => [String(error)]),
            sleep(LIMIT_MS, [`the procedure has not ended within ${LIMIT_MS} ms`], { ref: false }),
          ]);
          const { violations, longestWriteMs, timers, latestTimerMs } = operator.workloads.check();
          console.log(
            `${title}: longest write ${longestWriteMs} ms; ${timers} timers, at most ${latestTimerMs} ms late`,
          );
          if (errors.length + violations.length > 0) {
            await operator.logStatus();
            expect.fail([...errors, ...violations.slice(0, SHOWN_VIOLATIONS), `The logs are in ${logs}`].join('\n'));
          }
          expect(timers, 'expired timers').to.be.above(0);
        } finally {
          await operator.close();
        }
        if (KEPT_LOGS === undefined) rmSync(logs, { recursive: true });
      });
    }
  }
});
