import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { expect } from 'chai';
import { all, report, useClusters } from './failure-scenarios.js';
import { namespaceOf, needsLab } from './lab.js';

const TOKEN_MS = 6000;

/** failure-detection.long.ts has the cases with the real sbd and Pacemaker. */
describe('a node that starts beside sbd and has quorum alone', function () {
  this.timeout(120_000);
  needsLab(this);
  const start = useClusters();

  /** Restarts node 2 beside idle processes with these names, and returns for how many ms it was alone. */
  async function aloneBeside(...names: string[]): Promise<number> {
    const cluster = await start(all('chorale', 2), { token: TOKEN_MS, quorum: ['two_node: 1', 'wait_for_all: 0'] });
    for (const program of names.map((name) => cluster.lab.file(name))) {
      copyFileSync('/bin/sh', program);
      // It ends with its host.
      await once(spawn('ip', ['netns', 'exec', namespaceOf(2), program, '-c', 'echo; read _']).stdout, 'data');
    }
    const daemon = cluster.daemon(2);
    await daemon.stop();
    const from = daemon.output.count;
    await daemon.start().output.find(/sbd runs/, from, daemon.name);
    const waitsSince = Date.now();
    await daemon.on([1, 2]);
    const ms = Date.now() - waitsSince;
    report(`alone for ${ms} ms`);
    return ms;
  }

  it('joins at once without Pacemaker, before it could fence its peer', async () => {
    expect(await aloneBeside('sbd')).to.be.below(TOKEN_MS / 2);
  });

  it('waits for the controller of a Pacemaker that has survived the last daemon', async () => {
    expect(await aloneBeside('sbd', 'pacemakerd')).to.be.above(TOKEN_MS / 2);
  });
});
