import { expect } from 'chai';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { Source } from '../../../../core/daemon/config/validation/faults.js';
import { validate } from '../../../../core/roles/validate.js';
import { clusterConf } from './cluster-conf.js';
import { fakeHost } from './host.js';

describe('a file that is converted on a host where its names do not resolve', () => {
  it('is validated, and has no fault of its own', async () => {
    const nodes = '<clusternode name="far.example" nodeid="1"/><clusternode name="near.example" nodeid="2"/>';
    const text = clusterConf('<cman transport="udpu" disable_openais="1"/>', { nodes });
    const source = { name: '/nonexistent/cluster.conf', read: async () => Buffer.from(text) };
    const { config } = await loadConfig(source, { ...fakeHost(), anyHost: true });
    const faults = await validate({ config, text });
    expect(faults.filter((one) => one.severity !== 'warning' && one.source !== Source.HOST)).to.deep.equal([]);
  });
});
