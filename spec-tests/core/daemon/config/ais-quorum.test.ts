import { expect } from 'chai';
import { effectiveSettings } from '../../../../core/daemon/config/effective.js';
import { clusterConf, clusterFailure, loadCluster } from './cluster-conf.js';

const KEY = 'ais.require_quorum';

describe(KEY, () => {
  const valueWith = async (more: string) => effectiveSettings((await loadCluster(clusterConf(more))).config).get(KEY);

  it('differs from the default only if the file says no', async () => {
    expect(await valueWith('<ais require_quorum="no"/>')).to.equal('no');
    for (const more of ['', '<ais require_quorum="yes"/>', '<ais require_quorum="at_start"/>'])
      expect(await valueWith(more), more).to.equal(undefined);
  });

  it('is refused with another value', async () => {
    expect((await clusterFailure(clusterConf('<ais require_quorum="maybe"/>'))).message).to.include('yes');
  });
});
