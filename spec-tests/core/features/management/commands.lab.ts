import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { createServer } from 'node:tls';
import { expect } from 'chai';
import { SponsorLink, endpointOf } from '../../../../core/features/management/cli/sponsor-link.js';
import { STEP_TIMEOUT_MS } from '../../../../core/features/management/engine/coordinator.js';
import { ControlClient } from '../../../../core/client/control-client.js';
import { freePort } from '../../../../core/platform/free-port.js';
import { temporaryDirectory } from '../../../../core/platform/loopback-layout.js';
import { formatToken, newToken, parseToken } from '../../../../core/features/management/protocol/join-channel.js';
import { CHORALE, CHORALED, TestCluster, processesWith, run, start } from '../../cli/processes.js';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';

/** Its check takes longer than the members have for a vote, and then fails. */
const SLOW_PLUGIN = `const service = { id: 51, name: 'slow' };
export default {
  name: 'slow', version: '1', sdk: 1, service, hostCheck: new URL('./slow-check.mjs', import.meta.url),
  create: () => ({ ...service, priority: 10, version: 0, messages: [] }),
};`;
const SLOW_CHECK = `export default () => new Promise((done) => setTimeout(done, ${STEP_TIMEOUT_MS}, { errors: ['late fault'] }));`;
/** As on a busy host. */
const SLOW_IMPORT = `await new Promise((done) => setTimeout(done, ${STEP_TIMEOUT_MS + 1000})); throw new Error('late fault');`;

const addressOf = (id: number): string => `127.0.36.${id}`;
const soon = (): AbortSignal => AbortSignal.timeout(60_000);
const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no failure',
    (error: Error) => error.message,
  );

describe('management: init, join, node and config push on real daemons', () => {
  let directory: string;
  let port: number;
  let tokens: string[];

  const env = () => ({ CHORALE_RUN_DIR: join(directory, 'run') });
  const fileOf = (id: number): string => join(directory, `n${id}`, 'corosync.conf');
  const textOf = (id: number): string => readFileSync(fileOf(id), 'utf8');
  const pidOf = (id: number): number => Number(readFileSync(join(directory, `run/choraled-n${id}.pid`), 'utf8'));
  const hostArguments = (id: number): string[] => [
    '-i',
    `n${id}`,
    '-c',
    fileOf(id),
    '--link',
    addressOf(id),
    '--timeout',
    '60',
  ];
  const joinArguments = (id: number, token: string) => [
    'join',
    `${addressOf(1)}:${port}`,
    '--token',
    token,
    ...hostArguments(id),
  ];
  const chorale = (id: number, ...args: string[]) => run(CHORALE, ['-i', `n${id}`, ...args], env());
  async function control<T>(id: number, work: (client: ControlClient) => Promise<T>): Promise<T> {
    const client = await ControlClient.connect({
      path: join(directory, `run/choraled-n${id}.sock`),
      timeoutMs: 60_000,
    });
    return work(client).finally(() => client.close());
  }
  async function issue(lifetimeMs = 600_000): Promise<string> {
    const [token] = (await control(1, (client) => client.manage({ kind: 'tokens', count: 1, lifetimeMs }))).tokens;
    tokens.push(token!);
    return token!;
  }
  const open = (token: string) => SponsorLink.open(addressOf(1), port, parseToken(token)!, 60_000);
  const push = (id: number, text: string, allowDown = false) =>
    control(id, (client) => client.manage({ kind: 'push', text: Buffer.from(text).toString('base64'), allowDown }));
  const logOf = async (id: number) => (await chorale(id, 'blackbox')).stdout;

  before(async () => {
    directory = await temporaryDirectory('chorale-join-');
    port = await freePort([1, 2, 3].map(addressOf));
  });
  after(() => {
    for (const pid of processesWith(directory)) process.kill(pid, 'SIGKILL');
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  it('creates a cluster, and replaces an existing file only with --force', async () => {
    const ringPort = await freePort([1, 2, 3].map(addressOf));
    mkdirSync(join(directory, 'n1/state/old.durable'), { recursive: true });
    writeFileSync(fileOf(1), '# old\n');
    // Long timeouts, because the test must hold on a busy machine.
    const settings = [
      'totem.host_timeout=20000',
      'totem.token=20000',
      `totem.interface.mcastport=${ringPort}`,
      'logging.to_syslog=no',
    ];
    settings.push('system.sched_rr=no', 'system.flight_recorder=yes', `system.join_port=${port}`);
    const args = ['init', 'shop', ...hostArguments(1), ...settings.flatMap((one) => ['--set', one]), '--json'];
    expect((await run(CHORALE, args, env())).stderr).to.include('--force');
    const { code, stdout, stderr } = await run(CHORALE, [...args, '--force'], env());
    expect(code, stderr).to.equal(0);
    ({ tokens } = JSON.parse(stdout) as { tokens: string[] });
    expect(tokens).to.have.length(2);
    expect(stdout).to.match(/Leases are on \(host_timeout: 20000\).* over 10000 ms .*VM snapshots/);
    expect(statSync(join(directory, 'n1/authkey')).mode & 0o777).to.equal(0o400);
    expect(readdirSync(join(directory, 'n1')).join()).to.match(/corosync\.conf\..*\.bak/);
    expect(existsSync(join(directory, 'n1/state/old.durable'))).to.equal(false);
  });

  it('refuses wrong and expired tokens, a taken name and a bad address, and changes nothing', async () => {
    const before = textOf(1);
    expect(await failureOf(open(`${tokens[0]!.slice(0, 9)}${'0'.repeat(32)}`))).to.include('does not accept the token');
    const expired = await issue(1);
    await eventually('the expiry', async () =>
      /does not accept/.test(await failureOf(open(expired).then((link) => link.close()))),
    );
    for (const [name, address, reason] of [
      ['n1', addressOf(2), 'has a node n1'],
      ['n2', addressOf(1), 'is that of node id 1 already'],
      ['n2', `${addressOf(2)}\n}`, 'one address on each link'],
      ['n2\n}', addressOf(2), 'name of the node is not valid'],
    ] as const) {
      const link = await open(await issue());
      await link.next('offer', soon());
      link.send({ kind: 'request', name, addresses: [address] });
      expect(await failureOf(link.next('accepted', soon()))).to.include(reason);
      link.close();
    }
    expect(textOf(1)).to.equal(before);
  });

  it('serves a host beside a hundred silent connections and one that is not TLS', async () => {
    const others = Array.from({ length: 100 }, () => connect(port, addressOf(1)).on('error', () => undefined));
    await Promise.all(others.map((socket) => once(socket, 'connect')));
    others[99]!.write('GET / HTTP/1.0\r\n\r\n');
    const link = await open(await issue());
    expect((await link.next('offer', soon())).clusterName).to.equal('shop');
    link.close();
    await eventually('the handshake timeout', () => others.every((socket) => socket.resume().destroyed));
    expect(await logOf(1)).to.include('tried to join without a valid token (64 attempts so far)');
  });

  it('undoes a join whose command is killed after it got the key, which has spent the token', async () => {
    const token = await issue();
    const command = start(CHORALE, [...joinArguments(2, token), '--no-start'], env());
    await eventually('the file', () => existsSync(fileOf(2)) && textOf(2).includes('state: joining'));
    command.kill('SIGKILL');
    await eventually('the rollback', () => !textOf(1).includes('n2'));
    expect(await failureOf(open(token))).to.include('does not accept the token');
  });

  it('undoes a join that times out, on both sides', async () => {
    const { code, stderr } = await run(
      CHORALE,
      [...joinArguments(3, await issue()), '--no-start', '--wait', '0.1'],
      env(),
    );
    expect([code, stderr.includes('undone, here and in the cluster')], stderr).to.deep.equal([1, true]);
    expect([existsSync(join(directory, 'n3')), textOf(1).includes('n3')]).to.deep.equal([false, false]);
  });

  it("stops a supervisor's daemon when it undoes a join, and puts the previous state back", async () => {
    const oldState = join(directory, 'n3/state/old.durable');
    mkdirSync(oldState, { recursive: true });
    writeFileSync(fileOf(3), '# old\n');
    const command = start(CHORALE, [...joinArguments(3, await issue()), '--no-start', '--force'], env());
    const output = Promise.all([readText(command.stdout), readText(command.stderr)]);
    await eventually('the file', () => existsSync(fileOf(3)) && textOf(3).includes('state: joining'));
    // Another key keeps the daemon off the ring, so it never hears of its removal.
    const keyFile = join(directory, 'n3/authkey');
    rmSync(keyFile);
    writeFileSync(keyFile, Buffer.alloc(256, 1), { mode: 0o400 });
    const daemon = await run(CHORALED, ['-c', fileOf(3)], env());
    expect(daemon.code, daemon.stderr).to.equal(0);
    command.kill('SIGINT');
    expect((await output).join(''))
      .to.include('undone, here and in the cluster')
      .and.not.include('Cannot');
    expect([textOf(3), existsSync(oldState)]).to.deep.equal(['# old\n', true]);
    await eventually('the end of the daemon', () => processesWith(fileOf(3)).length === 0);
    rmSync(join(directory, 'n3'), { recursive: true });
  });

  it('joins two hosts at once, keeps comments and quorum, and then closes the port', async () => {
    appendFileSync(fileOf(1), '# a remark\n');
    const results = await Promise.all([
      run(CHORALE, joinArguments(2, tokens[0]!), env()),
      run(CHORALE, joinArguments(3, '-'), env(), `${tokens[1]}\n`),
    ]);
    for (const { code, stderr } of results) expect(code, stderr).to.equal(0);
    const rows = JSON.parse((await chorale(1, 'node', 'list', '--json')).stdout) as { state: string; votes: number }[];
    expect(rows.map(({ state, votes }) => `${state} ${votes}`)).to.deep.equal(['up 1', 'up 1', 'up 1']);
    for (const id of [1, 2, 3]) expect(textOf(id)).to.include('# a remark').and.include(`instance: n${id}`);
    expect(await logOf(1)).not.to.match(/lost quorum|non-primary/);
    await chorale(1, 'node', 'token', '--revoke');
    await eventually('the closed port', async () => {
      const socket = connect(port, addressOf(1));
      return /ECONNREFUSED/.test(await failureOf(once(socket, 'connect').finally(() => socket.destroy())));
    });
  });

  it('pushes a file to all nodes, or to none', async () => {
    const before = [1, 2, 3].map(textOf);
    const edited = textOf(2).replace('token: 20000', '# slower\n  token: 21000');
    expect(await failureOf(push(2, edited.replace('21000', 'soon')))).to.match(
      /n1, n[23], n[23]: .*totem.token: "soon"/,
    );
    expect(await failureOf(push(2, edited.replace('token: 21000', `key: ${'k'.repeat(200)}`)))).to.include('keyfile');
    expect(await failureOf(push(2, `${edited}\nfencing {\ndevice {\npassword: x\n}\n}\n`))).to.include('would record');
    // A directory in the place of the new file fails the write, also for root. A ring change during a proposal skips its version.
    const version = Number(/config_version: (\d+)/.exec(edited)![1]);
    const obstacles = [1, 2, 3].map((ahead) => `${fileOf(3)}.${version + ahead}.prepared`);
    for (const obstacle of obstacles) mkdirSync(obstacle);
    expect(await failureOf(push(2, edited))).to.match(/no node was changed:\nn3: .* cannot be replaced/);
    for (const obstacle of obstacles) rmSync(obstacle, { recursive: true });
    expect([1, 2, 3].map(textOf)).to.deep.equal(before);
    writeFileSync(fileOf(2), edited);
    expect(await failureOf(control(1, (client) => client.manage({ kind: 'remove', nodeId: 1 })))).to.include(
      'edits that are not in use',
    );
    expect((await chorale(2, 'config', 'push')).code).to.equal(0);
    for (const id of [1, 2, 3]) expect(textOf(id)).to.include('# slower\n  token: 21000').and.include(`n${id}/authkey`);
    expect((await chorale(3, 'cmap', 'get', '--quiet', 'totem.token')).stdout).to.equal('21000\n');
    expect(await failureOf(push(2, before[1]!))).to.include('has moved on');
  });

  it('shows a dry run, and rolls back an edit that was made in place', async () => {
    const before = textOf(2);
    const { stdout } = await chorale(2, 'config', 'rollback', '--dry-run');
    expect(stdout).to.include('totem.token: 21000 -> 20000 (at once)').and.include('would be accepted');
    expect(textOf(2)).to.equal(before);
    expect((await chorale(2, 'config', 'rollback')).code).to.equal(0);
    for (const id of [1, 2, 3]) expect(textOf(id)).to.include('token: 20000');
  });

  it('names an added service in a dry run', async () => {
    const file = `${fileOf(2)}.new`;
    writeFileSync(file, `${textOf(2)}service {\nname: chorale/lck\n}\n`);
    const { stdout } = await chorale(2, 'config', 'push', '--dry-run', file);
    expect(stdout).to.include('service chorale/lck: added (at once)');
  });

  it('shows that a secret has changed, and nothing that derives from it', async () => {
    const [first, second] = ['1234', '1235'].map((pin) => {
      const file = `${fileOf(2)}.${pin}`;
      writeFileSync(file, `${textOf(2)}service_settings {\norders {\npin: ${pin}\n}\n}\n`);
      return file;
    }) as [string, string];
    const printed = async (...args: string[]) => (await chorale(2, 'config', ...args)).stdout;
    expect(await printed(first)).to.match(/pin = \(not shown\)$/m);
    expect(await printed(first, second)).to.match(/pin = \(not shown\)\n.*pin = \(changed, not shown\)$/m);
    expect(await printed('push', first)).to.include('pin: unset -> (not shown) (');
    expect(await printed('rollback')).to.include('pin: (not shown) -> unset (');
  });

  it('refuses a file that separates nodes or has an unknown directive', async () => {
    const before = textOf(1);
    for (const [from, to, reason] of [
      [/ token:/, ' tokne:', 'did you mean "totem.token"'],
      [/mcastport: \d+/, 'mcastport: 7', 'mcastport changes'],
      [/cluster_name: shop/, 'cluster_name: other', 'cluster_name changes'],
      [/ring0_addr/g, 'ring1_addr', 'no working link to n2'],
      [/ring0_addr: 127.0.36.(\d)/g, '$&\nring1_addr: 192.0.2.20$1', 'n3: the host does not have its ring1_addr'],
    ] as const) {
      const text = Buffer.from(before.replace(from, to)).toString('base64');
      const { refusal } = await control(1, (client) => client.manage({ kind: 'check', text, allowDown: false }));
      expect(refusal).to.include(reason).and.include('--force');
    }
    expect(textOf(1)).to.equal(before);
  });

  it('returns to the previous file if one node cannot run the new one, and keeps the edit', async () => {
    const before = [1, 2, 3].map(textOf);
    const taken = await freePort([11, 12, 13].map(addressOf));
    const socket = createSocket('udp4').bind(taken, addressOf(13));
    await once(socket, 'listening');
    const edited = textOf(1)
      .replace(/ring0_addr: 127.0.36.(\d)/g, '$&\nring1_addr: 127.0.36.1$1')
      .replace('totem {', `$&\ninterface {\nlinknumber: 1\nmcastport: ${taken}\n}`);
    writeFileSync(fileOf(1), edited);
    const { code, stderr } = await chorale(1, 'config', 'push').finally(() => socket.close());
    expect(code, stderr).to.equal(5);
    expect([1, 2, 3].map(textOf)).to.deep.equal(before);
    expect(readFileSync(`${fileOf(1)}.edited`, 'utf8')).to.equal(edited);
    expect((await control(2, (client) => client.overview())).links).to.have.length(1);
  });

  it('applies a setting to a single node, which warns of the pending restart until a rollback', async () => {
    const pending = () =>
      Promise.all([1, 3].map(async (id) => (await control(id, (client) => client.overview())).pendingRestart));
    await push(1, textOf(1).replace('name: n3', '$&\nsystem.busy_poll: 7'));
    expect(await pending()).to.deep.equal([undefined, 'system.busy_poll']);
    await push(2, textOf(2).replace('token: 20000', 'token: 22000'));
    await push(2, textOf(2));
    // The push without differences needs no rollback.
    for (const id of [3, 1]) await control(id, (client) => client.manage({ kind: 'rollback', allowDown: false }));
    expect(textOf(2)).to.include('token: 20000');
    expect(await pending()).to.deep.equal([undefined, undefined]);
  });

  it('updates a node that was down during a push', async () => {
    const pid = pidOf(3);
    await control(3, (client) => client.leave());
    await eventually('the end', () => !processesWith(fileOf(3)).includes(pid));
    await eventually('the ring', async () => (await control(1, (client) => client.status())).members.length === 2);
    const otherCipher = textOf(1).replace('secauth: on', 'crypto_cipher: aes256-gcm');
    expect(await failureOf(push(1, otherCipher, true))).to.include('with its old cipher');
    await push(1, `${textOf(1)}# first\n`, true);
    await push(1, `${textOf(1)}# while down\n`, true);
    expect((await run(CHORALED, ['-c', fileOf(3)], env())).code).to.equal(0);
    await eventually('the update', () => textOf(3).includes('# while down'));
    const historyOn = async (id: number) => (await chorale(id, 'config', 'history')).stdout.split('\n').slice(-5);
    expect(await historyOn(3)).to.deep.equal(await historyOn(1));
  });

  it('says that the result is unknown if the daemon dies during a push', async () => {
    const [stopped, killed] = [pidOf(2), pidOf(3)];
    // The token stops at this node, so the push cannot end.
    process.kill(stopped, 'SIGSTOP');
    const command = start(CHORALE, ['-i', 'n3', 'config', 'push'], env());
    let stderr = '';
    command.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    const closed = once(command, 'close');
    await eventually('the wait', () => stderr.includes('the cluster has not answered yet'));
    process.kill(killed, 'SIGKILL');
    process.kill(stopped, 'SIGCONT');
    expect((await closed)[0]).to.equal(6);
    await eventually('the end', () => !processesWith(fileOf(3)).includes(killed));
    expect((await run(CHORALED, ['-c', fileOf(3)], env())).code).to.equal(0);
    await eventually(
      'the ring',
      async () => (await control(3, (client) => client.status())).members.length === 3,
    ).catch(async (error: Error) => {
      const logs = await Promise.all([1, 2, 3].map(async (id) => `n${id}:\n${(await logOf(id)).slice(-6000)}`));
      expect.fail([error.message, ...logs].join('\n'));
    });
    expect(stderr).to.include('may still take effect').and.include('chorale node list');
  });

  it('shows no token and no key in the log, cmap or a dump', async () => {
    const outputs = [await logOf(1), (await chorale(1, 'dump')).stdout, (await chorale(1, 'cmap', 'list')).stdout];
    expectNoSecrets(Buffer.from(outputs.join()));
  });

  it("refuses a file that a plugin's own check rejects", async () => {
    const fencing = 'service {\nname: chorale/fence\n}\nfencing {\ndevice {\nname: d\nagent: fence_absent\n}\n}\n';
    expect(await failureOf(push(1, textOf(1) + fencing))).to.include('fence_absent is not installed');
  });

  it('waits for the result of a slow check', async () => {
    const plugin = join(directory, 'slow.mjs');
    writeFileSync(plugin, SLOW_PLUGIN);
    writeFileSync(join(directory, 'slow-check.mjs'), SLOW_CHECK);
    expect(await failureOf(push(1, `${textOf(1)}service {\nname: ${plugin}\n}\n`))).to.include('late fault');
  });

  it('waits for the result of a slow import', async () => {
    const plugin = join(directory, 'slow-import.mjs');
    writeFileSync(plugin, SLOW_IMPORT);
    expect(await failureOf(push(1, `${textOf(1)}service {\nname: ${plugin}\n}\n`))).to.include('late fault');
  });

  it('takes a file that allows two quorums only with --force, and then warns of it', async () => {
    writeFileSync(fileOf(1), textOf(1).replace('quorum {', 'quorum {\ntwo_node: 1'));
    expect(await failureOf(push(1, textOf(1)))).to.include('two_node is set for 3');
    expect((await chorale(1, 'config', 'push', '--force')).code).to.equal(0);
    expect((await chorale(2, 'status')).stdout).to.include('two_node is set for 3');
    expect((await chorale(1, 'config', 'rollback')).code).to.equal(0);
  });

  it('removes a remote node and the local one', async () => {
    expect((await chorale(1, 'node', 'remove', 'n3')).code).to.equal(0);
    expect((await chorale(1, 'node', 'remove', 'n1')).code).to.equal(0);
    await eventually('both ends', () =>
      [1, 3].every((id) => processesWith(fileOf(id)).length === 0 && !textOf(2).includes(`name: n${id}`)),
    );
    for (const id of [1, 3])
      expect([existsSync(fileOf(id)), existsSync(`${fileOf(id)}.removed`)]).to.deep.equal([false, true]);
    expect(await logOf(2)).not.to.match(/lost quorum|non-primary/);
  });

  it('has recorded all of that without secrets, and replays it', async () => {
    const recording = join(directory, 'n1/state/flight-recorder');
    expectNoSecrets(readFileSync(recording));
    const { code, stdout, stderr } = await run(CHORALE, ['replay', '--verify', recording]);
    expect(code, stderr).to.equal(0);
    // The recording stops early if the disk is too slow for it.
    expect(stdout).to.include('n2 is joining').and.not.include('reentered');
  });

  function expectNoSecrets(bytes: Buffer): void {
    const secrets = [
      readFileSync(join(directory, 'n1/authkey')),
      ...tokens.map((token) => Buffer.from(parseToken(token)!.key)),
    ];
    for (const secret of secrets) {
      for (const form of [secret, secret.toString('hex'), secret.toString('base64')])
        expect(bytes.includes(form)).to.equal(false);
    }
  }
});

describe('management: the joining host', () => {
  it('refuses a server with another key', async () => {
    const server = createServer({ minVersion: 'TLSv1.3', pskCallback: () => newToken().key }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const failure = await failureOf(
      SponsorLink.open('127.0.0.1', (server.address() as AddressInfo).port, newToken(), 60_000),
    );
    server.close();
    expect(failure).to.include('does not accept the token');
  });

  it('says how to go on if the node dies during the join', async () => {
    const token = newToken();
    const server = createServer({ minVersion: 'TLSv1.3', pskCallback: () => token.key }, (socket) => socket.end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const link = await SponsorLink.open('127.0.0.1', (server.address() as AddressInfo).port, token, 60_000);
    const failure = await failureOf(link.next('offer', soon()));
    server.close();
    expect(failure).to.include('has closed the connection').and.include('chorale node token');
  });

  it('refuses a server with a certificate, even if the environment trusts every one', async () => {
    const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=127.0.0.1 -keyout - -out -';
    const pem = execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    const server = createServer({ key: pem, cert: pem }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const directory = await temporaryDirectory('chorale-join-');
    const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const args = [
      'join',
      target,
      '--token',
      formatToken(newToken()),
      '-i',
      'n2',
      '-c',
      join(directory, 'corosync.conf'),
    ];
    const { stderr } = await run(CHORALE, args, { CHORALE_RUN_DIR: directory, NODE_TLS_REJECT_UNAUTHORIZED: '0' });
    server.close();
    rmSync(directory, { recursive: true });
    expect(stderr).to.include('does not accept the token');
  });

  it('reads names, ports and IPv6 addresses', () => {
    const endpoints = ['n1', 'n1:7000', '2001:db8::1', '[2001:db8::1]:7000'].map(endpointOf);
    expect(endpoints.map(({ host, port }) => `${host} ${port}`)).to.deep.equal([
      'n1 5421',
      'n1 7000',
      '2001:db8::1 5421',
      '2001:db8::1 7000',
    ]);
    expect(() => endpointOf('n1:70000')).to.throw('HOST:PORT');
  });
});

describe('management: a cluster that has not opted in', () => {
  it('refuses the commands, and says how to opt in', async () => {
    const cluster = await TestCluster.make();
    try {
      await cluster.formed();
      for (const args of [
        ['node', 'token'],
        ['config', 'push'],
      ]) {
        const { code, stderr } = await cluster.command(1, ...args);
        expect([code, stderr.includes('manage_config: yes')], stderr).to.deep.equal([1, true]);
      }
    } finally {
      await cluster.close();
    }
  });
});
