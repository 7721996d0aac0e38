import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { CommandContext } from '../../../../core/client/command/command-io.js';
import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import { LocalNode } from '../../../../core/features/management/cli/local-node.js';
import { sharedFiles } from '../../../../core/features/management/daemon/join/shared-files.js';

describe('management: the secrets that a joining host gets', () => {
  let directory: string;
  before(() => (directory = mkdtempSync(join(tmpdir(), 'chorale-shared-'))));
  after(() => rmSync(directory, { recursive: true }));

  it('add a missing token and replace a stale key, but leave its own token', async () => {
    const paths = [join(directory, 'token'), join(directory, 'admin'), join(directory, 'master')] as const;
    const [tokenFile, adminTokenFile, keyFile] = paths;
    for (const path of paths) writeFileSync(path, 'cluster');
    const config = { system: { http: { tokenFile, adminTokenFile } }, satellites: { keyFile } };
    const files = await sharedFiles(config as ClusterConfig);
    for (const path of paths) writeFileSync(path, 'own');
    rmSync(tokenFile);
    const context = { io: { out: () => undefined }, daemon: () => ({}) } as unknown as CommandContext;
    const node = new LocalNode({ name: 'n2', config: join(directory, 'corosync.conf'), start: false }, context);
    for (const file of files) node.writeShared(file);
    expect(paths.map((path) => readFileSync(path, 'utf8'))).to.deep.equal(['cluster', 'own', 'cluster']);
    expect(statSync(tokenFile).mode & 0o777).to.equal(0o400);
  });

  it('include the tokens of access sections', async () => {
    const tokenFile = join(directory, 'shop');
    writeFileSync(tokenFile, 'shop');
    const files = await sharedFiles({ system: {}, access: [{}, { tokenFile }] } as unknown as ClusterConfig);
    expect(files).to.deep.equal([{ path: tokenFile, bytes: btoa('shop'), isKey: false }]);
  });
});
