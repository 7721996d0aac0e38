// @needs root unshare /usr/lib/ocf/resource.d/heartbeat/Dummy
import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { thisHost } from '../../../plugins/amf/cli/this-host.js';

describe('a dry run before AMF is loaded', () => {
  before(function () {
    if (process.getuid!() !== 0 || !existsSync('/usr/lib/ocf/resource.d/heartbeat/Dummy')) this.skip();
  });

  it('finds an active copy with a read-only probe', async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'chorale-dry-run-'));
    const checks = ['active', 'stopped'].map((name) => ({
      agent: 'ocf:heartbeat:Dummy',
      parameters: [{ name: 'state', value: join(directory.path, name) }],
      hosts: [],
      isProbe: true,
      isReadOnly: true,
    }));
    writeFileSync(join(directory.path, 'active'), '');
    const { objections, doubts } = (await thisHost.runChecks(checks))[0]!;
    expect(doubts).to.deep.equal(['', '']);
    expect(objections.map((text) => text !== '')).to.deep.equal([true, false]);
  });
});
