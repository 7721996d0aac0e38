// @needs fence_scsi
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { hasStatus } from '../../../plugins/fence/agents/metadata.js';
import { installedAgents, readMetadata } from '../../../plugins/fence/cli/metadata.js';
import type { FenceEngine } from '../../../plugins/fence/engine.js';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';
import { OLDEST_SUPPORTED_RELEASE } from '../../system/released/releases.js';
import { HISTORIES, runEvidence } from './evidence-run.js';

describe("fence: Debian's agents", () => {
  it('have the kinds that the manual gives, by their metadata alone', async () => {
    const found: Record<string, string[]> = {};
    for (const agent of installedAgents()) {
      const metadata = await readMetadata(agent);
      const kind = metadata.kind + (hasStatus(metadata) ? '' : ' without status');
      expect(metadata.needsUnfencing, agent).to.equal(kind === 'fabric');
      (found[kind] ??= []).push(agent.replace('fence_', ''));
    }
    const { power, ...others } = found;
    expect(power).to.have.length.above(70);
    expect(others).to.deep.equal({
      fabric: ['brocade', 'cisco_mds', 'compute', 'ifmib', 'mpath', 'sanbox2', 'scsi'],
      'heuristic without status': ['heuristics_ping'],
      'other without status': ['kdump'],
      'power without status': ['ovh', 'rcd_serial'],
    });
  });
});

describe(`fence: evidence about a node of ${OLDEST_SUPPORTED_RELEASE.version}`, () => {
  needsReleases(OLDEST_SUPPORTED_RELEASE.commit);

  for (const [at, title] of Object.keys(HISTORIES).entries()) {
    it(title, async () => {
      const file = new URL(
        '../../plugins/fence/engine.js',
        pathToFileURL(releasedDaemon(OLDEST_SUPPORTED_RELEASE.commit)),
      );
      const released = (await import(file.href)) as { FenceEngine: typeof FenceEngine };
      const { violations } = await runEvidence(at + 1, {
        engine: (id) => (id === 3 ? released.FenceEngine : undefined),
      });
      expect(violations).to.deep.equal([]);
    });
  }
});
