import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../../core/platform/free-port.js';
import { temporaryDirectory } from '../../../../core/platform/loopback-layout.js';
import { packageVersion } from '../../../../core/platform/version.js';
import type { NodeView } from '../../../../core/client/protocol/overview.js';
import { readOwner } from '../../../../core/daemon/state/owner.js';
import { CHORALE, processesWith, run } from '../../cli/processes.js';
import { eventually } from '../../../support/wait.js';

const addressOf = (id: number): string => `127.0.37.${id}`;

describe('management: after the loss of a majority or of all hosts', () => {
  let directory: string;
  let settings: string[];
  let ringPort: number;

  const at = (path: string): string => join(directory, path);
  const fileOf = (id: number): string => at(`r${id}/corosync.conf`);
  const host = (id: number): string[] => ['-c', fileOf(id), '--link', addressOf(id)];
  /** Resolves to all output. */
  async function chorale(id: number, args: string[], exitCode = 0): Promise<string> {
    const env = { CHORALE_RUN_DIR: at('run') };
    const { code, stdout, stderr } = await run(CHORALE, ['-i', `r${id}`, '--timeout', '60', ...args], env);
    expect(code, stdout + stderr).to.equal(exitCode);
    return stdout + stderr;
  }
  const init = (id: number, args: string[], exitCode = 0) =>
    chorale(id, ['init', ...host(id), ...settings, ...args], exitCode);
  const nodes = async () => (JSON.parse(await chorale(1, ['status', '--json'])) as { nodes: NodeView[] }).nodes;

  before(async () => {
    directory = await temporaryDirectory('chorale-recover-');
    const addresses = [1, 2, 3, 4].map(addressOf);
    ringPort = await freePort(addresses);
    settings = [
      ...['totem.host_timeout=10000', 'totem.token=10000', 'logging.to_syslog=no', 'system.sched_rr=no'],
      ...[`totem.interface.mcastport=${ringPort}`, `system.join_port=${await freePort(addresses)}`],
    ].flatMap((setting) => ['--set', setting]);
    const commands = (await init(1, [])).match(/join \S+ --token \S+/g)!;
    for (const id of [2, 3]) await chorale(id, [...commands.pop()!.split(' '), ...host(id)]);
    await chorale(1, ['map', 'set', 'color', 'red']);
    await chorale(1, ['backup', at('backup')]);
  });
  after(() => {
    for (const pid of processesWith(directory)) process.kill(pid, 'SIGKILL');
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  it('goes on with one survivor, but only when the others are gone and the operator agrees', async () => {
    expect((await nodes()).map(({ version }) => version)).to.deep.equal([1, 2, 3].map(packageVersion));
    expect(await chorale(1, ['recover', 'r1', '--yes'], 1)).to.include('r2, r3 may still run');
    for (const pid of [2, 3].flatMap((id) => processesWith(fileOf(id)))) process.kill(pid, 'SIGKILL');
    await eventually('the ring', async () => (await nodes()).every(({ member, local }) => member === local));
    expect(await chorale(1, ['recover', 'r1', 'r2', '--yes'], 1)).to.include('node 2 is not on this ring');
    // As a daemon whose UDP packets a firewall drops.
    const hidden = createServer((socket) => socket.destroy()).listen(ringPort, addressOf(3));
    await once(hidden, 'listening');
    const refusal = await chorale(1, ['recover', 'r1', '--yes'], 1).finally(() => hidden.close());
    expect(refusal).to.include('r3 may still run');
    expect(await chorale(1, ['recover', 'r1'], 2)).to.match(/lost for good[^]*--yes/);
    await chorale(1, ['quorum', 'status'], 4);
    const version = () => Number(/config_version: (\d+)/.exec(readFileSync(fileOf(1), 'utf8'))![1]);
    const before = version();
    expect(await chorale(1, ['recover', 'r1', '--yes'])).not.to.match(/! node .* left/);
    expect([version() - before, (await nodes()).length]).to.deep.equal([1, 1]);
    expect(await chorale(1, ['map', 'get', 'color'])).to.equal('red\n');
    await chorale(1, ['map', 'set', 'color', 'blue']);
  });

  it('sets no restored state aside unless forced, and creates a cluster from a backup', async () => {
    mkdirSync(at('r4/state'), { recursive: true });
    await chorale(4, ['restore', '--state-dir', at('r4/state'), '--node', '1', at('backup')]);
    expect(await init(4, [], 1)).to.include('has a restored backup');
    writeFileSync(at('damaged'), readFileSync(at('backup')).subarray(0, -1));
    await init(4, ['--force', '--from-backup', at('damaged')], 1);
    expect(existsSync(fileOf(4))).to.equal(false);
    await init(4, ['--force', '--from-backup', at('backup')]);
    expect(await chorale(4, ['map', 'get', 'color'])).to.equal('red\n');
    for (const pid of processesWith(fileOf(4))) process.kill(pid, 'SIGKILL');
    await eventually('the end of the daemon', () => processesWith(fileOf(4)).length === 0);
    writeFileSync(at('r4/state/ringid_7'), '');
    await chorale(4, ['backup', '--state-dir', at('r4/state'), at('offline')]);
  });

  it('has the doctor name a changed token once, and a port that waits for a restart', async () => {
    const text = readFileSync(fileOf(1), 'utf8');
    writeFileSync(fileOf(1), text.replace('token: 10000', 'token: 11000'));
    expect(await chorale(1, ['doctor', '--json'], 4)).to.match(/in totem\.token",\s*"remedy":.*chorale config push/);
    writeFileSync(fileOf(1), text.replace(`mcastport: ${ringPort}`, `mcastport: ${await freePort([addressOf(1)])}`));
    expect(await chorale(1, ['doctor', '--json'], 4)).to.match(/mcastport",\s*"remedy":.*restart them together/);
  });

  it('records the new names after a push that renames a node and its cluster, so that the next start accepts the state', async () => {
    const text = readFileSync(fileOf(1), 'utf8').replace(/mcastport: \d+/, `mcastport: ${ringPort}`);
    writeFileSync(
      fileOf(1),
      text.replace(/cluster_name: \S+/, 'cluster_name: renamed').replace('name: r1', 'name: x1'),
    );
    await chorale(1, ['config', 'push', '--force']);
    expect(readOwner(at('r1/state'), 1)).to.deep.equal({ cluster: 'renamed', nodeId: 1, name: 'x1', format: 2 });
  });
});
