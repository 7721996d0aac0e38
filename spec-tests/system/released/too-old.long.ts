// @needs root
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { LoadedCluster } from '../../core/replication/durable/daemons/loaded-cluster.js';
import { needsLab, type Daemon } from '../interop/lab.js';
import { needsReleases, releasedDaemon } from './builds.js';
import { LAST_REFUSED_RELEASE } from './releases.js';

/** Every start raises the ring id, and drops the zeros that a log has preallocated. An exit with an error leaves a flight record. */
function storedFiles(daemon: Daemon): Record<string, string> {
  const entries = readdirSync(join(daemon.socket, '../../../state'), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && !/^(ringid_|blackbox)/.test(entry.name));
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  const trimmed = (bytes: Buffer): string => bytes.toString('hex', 0, bytes.findLastIndex((byte) => byte !== 0) + 1);
  // Each start notes its release in the owner's record, which the old release writes again.
  const contentOf = (path: string): string =>
    /owner_\d+$/.test(path) ? readFileSync(path, 'utf8').replace(',"format":2', '') : trimmed(readFileSync(path));
  return Object.fromEntries(paths.map((path) => [path, contentOf(path)]));
}

describe(`a daemon of ${LAST_REFUSED_RELEASE.version} and today's daemons`, function () {
  needsLab(this);
  this.timeout(300_000);
  needsReleases(LAST_REFUSED_RELEASE.commit);
  let cluster: LoadedCluster;
  let old: string;
  beforeEach(() => {
    cluster = new LoadedCluster({ nodes: 3 });
    old = releasedDaemon(LAST_REFUSED_RELEASE.commit);
  });
  afterEach(function () {
    return cluster.close(this.currentTest!);
  });

  it('stop it when it joins them, and lose no write', async () => {
    await cluster.start(1, 2);
    for (const node of [1, 2]) cluster.startProgram(node);
    await cluster.serves(1, 2);
    const third = cluster.daemon(3);
    const today = third.program;
    third.program = old;
    expect(await third.start().ended()).to.equal(255);
    for (const { output } of [cluster.daemon(1), third])
      expect(output.text).to.match(/node 3(?: \(\S+\))? runs a release before 0\.7\.0.*upgrade it to 0\.7\.0 first/);
    await cluster.serves(1, 2);
    third.program = today;
    await cluster.start(3);
    await cluster.check();
  });

  it('let a node that has skipped 0.7.0 give way, with its files as they were', async () => {
    const third = cluster.daemon(3);
    const today = third.program;
    for (const node of cluster.nodes) cluster.daemon(node).program = old;
    await cluster.start(1, 2, 3);
    for (const node of [1, 2]) cluster.startProgram(node);
    await cluster.serves(1, 2);
    await cluster.stop(3, 'SIGTERM');
    const before = storedFiles(third);
    third.program = today;
    expect(await third.start().ended()).to.equal(20);
    expect(third.output.text).to.match(
      /node 3(?: \(\S+\))? gives way to nodes? [12].*upgrade all nodes to 0\.7\.0 first/,
    );
    const after = storedFiles(third);
    expect(Object.keys({ ...before, ...after }).filter((path) => before[path] !== after[path])).to.deep.equal([]);
    third.program = old;
    await cluster.start(3);
    await cluster.check();
  });
});
