import { expect } from 'chai';
import { effectiveSettings } from '../../core/config/effective.js';
import { aisQuorumFindings } from '../../core/doctor/node-findings.js';
import { clusterConf, clusterFailure, loadCluster } from './cluster-conf.js';

const KEY = 'ais.require_quorum';

describe(KEY, () => {
  it('is implied by a cluster.conf, unless that says no', async () => {
    const valueWith = async (more: string) => effectiveSettings((await loadCluster(clusterConf(more))).config).get(KEY);
    expect([await valueWith(''), await valueWith('<ais require_quorum="no"/>')]).to.deep.equal(['yes', 'no']);
    expect((await clusterFailure(clusterConf('<ais require_quorum="maybe"/>'))).message).to.include('yes');
  });

  it('is recommended where a service needs it and the file is silent', async () => {
    const { config } = await loadCluster(
      clusterConf('<ais require_quorum="no"/><cman disable_openais="1"/><service name="openais_lck"/>'),
    );
    const silent = { ...config, entries: config.entries.filter(({ path }) => path !== KEY) };
    expect(aisQuorumFindings(config, [])).to.deep.equal([]);
    expect(aisQuorumFindings({ ...silent, services: [] }, ['cpg'])).to.deep.equal([]);
    const { text, remedy } = aisQuorumFindings(silent, ['ckpt'])[0]!;
    expect(text).to.match(/^ckpt, lck /);
    expect(remedy).to.include('require_quorum: yes');
  });
});
