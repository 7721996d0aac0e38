import { expect } from 'chai';
import { CHORALED, TestCluster, run } from '../../core/cli/processes.js';
import { PATIENCE_MS } from '../../support/wait.js';

/** The warnings of `choraled -t` that name the rule. */
async function warningsOf(nodes: number, rule: string, services: string[]): Promise<string[]> {
  const cluster = await TestCluster.make({ nodes, quorum: ['provider: corosync_votequorum', `${rule}: 1`], services });
  try {
    const { stdout, stderr } = await run(CHORALED, ['-t', ...cluster.daemonArguments(1)], cluster.env);
    return `${stdout}\n${stderr}`.split('\n').filter((line) => line.includes(rule));
  } finally {
    await cluster.close();
  }
}

describe('choraled -t, with a rule that allows two quorums', function () {
  this.timeout(PATIENCE_MS);

  it('gives the general warning without the fence service', async () => {
    const warnings = await warningsOf(4, 'auto_tie_breaker', []);
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.include('quorum.auto_tie_breaker is unsafe');
  });

  it("gives only the fence service's warning with it", async () => {
    const warnings = await warningsOf(4, 'auto_tie_breaker', ['chorale/fence']);
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.include('service fence');
  });
});
