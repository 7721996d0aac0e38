import { spawn, type ChildProcess } from 'node:child_process';
import { appendFileSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { Fields } from '../../../plugins/cman/libcman/fields.js';
import { Command } from '../../../plugins/cman/libcman/protocol.js';
import { TestCluster } from '../../core/cli/processes.js';
import { execFileSync, spawnSync } from '../../support/commands.js';

const SOURCE = fileURLToPath(new URL('old-program.c', import.meta.url));

/** old-program.c, connected to a socket of a daemon. */
class OldProgram {
  private readonly child: ChildProcess;
  private readonly lines: AsyncIterator<string>;

  constructor(program: string, socket: string) {
    this.child = spawn(program, [socket], { stdio: ['pipe', 'pipe', 'inherit'] });
    this.lines = createInterface(this.child.stdout!)[Symbol.asyncIterator]();
  }

  /** Sends a message, and gives what comes up to an answer or data; without one: all that comes. */
  async say(command?: number, body: Uint8Array = new Uint8Array(0)): Promise<string[]> {
    this.child.stdin!.write(
      command === undefined ? '\n' : `${command.toString(16)} ${Buffer.from(body).toString('hex')}\n`,
    );
    const told: string[] = [];
    for (;;) {
      const { value, done } = await this.lines.next();
      if (done === true || value === '') return told;
      told.push(value);
    }
  }

  /** The status of the answer. */
  async status(command: number, body?: Uint8Array): Promise<number> {
    const answer = (await this.say(command, body)).at(-1);
    const [answered, bytes = ''] = answer!.split(' ');
    expect(answered).to.equal(((command | 0x40000000) >>> 0).toString(16));
    return Buffer.from(bytes, 'hex').readInt32LE();
  }

  end(): void {
    this.child.kill();
  }
}

const numbers = (...values: number[]): Uint8Array => {
  const fields = new Fields(4 * values.length);
  values.forEach((value, i) => fields.set32(4 * i, value));
  return fields.bytes;
};
const named = (at: number, name: string, size: number): Uint8Array =>
  new Fields(size).set32(0, 1).setText(at, 32, name).bytes;
const barrier = (action: number): Uint8Array => new Fields(48).setU8(0, action).setText(1, 33, 'b').set64(40, 3n).bytes;

describe('programs with libcman on three daemons', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  const programs: OldProgram[] = [];
  const directory = (id: number): string => join(cluster.directory, `run-${id}`);
  const open = (id: number, socket: string): OldProgram => {
    const program = new OldProgram(join(cluster.directory, 'old-program'), join(directory(id), socket));
    programs.push(program);
    return program;
  };

  before(async function () {
    if (spawnSync('cc', ['--version']).status !== 0 && process.env['CI'] !== 'true') this.skip();
    cluster = await TestCluster.make({ nodes: 3 });
    for (const id of [1, 2, 3]) {
      mkdirSync(directory(id));
      appendFileSync(cluster.configFile(id), `service {\nname: chorale/cman\nrun_dir: ${directory(id)}\n}\n`);
    }
    const words = ['-Wall', '-Wextra', '-Werror', '-o', join(cluster.directory, 'old-program'), SOURCE];
    execFileSync('cc', words, { stdio: 'inherit' });
    await cluster.formed();
  });
  after(async () => {
    for (const program of programs) program.end();
    await cluster?.close();
  });

  it('find sockets for themselves and for administrators', () => {
    const modeOf = (name: string): number => statSync(join(directory(1), name)).mode & 0o777;
    expect([modeOf('cman_client'), modeOf('cman_admin')]).to.deep.equal([0o660, 0o600]);
  });

  it('switch the debug log on and off', async () => {
    const admin = open(3, 'cman_admin');
    const { log } = cluster.daemons[2]!;
    for (const [mask, command] of [
      [255, Command.IS_ACTIVE],
      [0, Command.IS_QUORATE],
      [1, Command.GET_VERSION],
    ] as const) {
      await admin.status(Command.SET_DEBUG_LOG, numbers(mask));
      await admin.status(command);
    }
    await log.find(/debug.*CMAN.*: get version$/);
    expect(log.text).to.contain(': is active').and.not.contain(': is quorate');
    admin.end();
  });

  it('are answered whatever they ask', async () => {
    const [program, admin] = [open(1, 'cman_client'), open(1, 'cman_admin')];
    // Whoever has an answer is counted.
    expect(await admin.status(Command.IS_ACTIVE)).to.equal(1);
    const node = (id: number): Uint8Array => new Fields(440).set32(0, 440).set32(4, id).bytes;
    // In the order of the functions' table; what changes something is undone by the next.
    const calls: readonly (readonly [string, OldProgram, number, Uint8Array | undefined, number])[] = [
      ['cman_start_notification', program, Command.NOTIFY, undefined, 0],
      ['cman_stop_notification', program, Command.REMOVE_NOTIFY, undefined, 0],
      ['cman_start_confchg', program, Command.START_CONFCHG, undefined, 0],
      ['cman_stop_confchg', program, Command.STOP_CONFCHG, undefined, 0],
      ['cman_get_node_count', program, Command.GET_ALL_MEMBERS, undefined, 3],
      ['cman_get_subsys_count', program, Command.GET_JOIN_COUNT, undefined, 2],
      ['cman_get_node', program, Command.GET_NODE, node(2), 0],
      ['cman_get_node_extra', program, Command.GET_NODE_EXTRA, numbers(2), 0],
      ['cman_get_node_addrs', program, Command.GET_NODE_ADDRESSES, numbers(2), 0],
      ['cman_is_active', program, Command.IS_ACTIVE, undefined, 1],
      ['cman_is_listening', program, Command.IS_LISTENING, numbers(11, 1), 0],
      ['cman_is_quorate', program, Command.IS_QUORATE, undefined, 1],
      ['cman_get_version', program, Command.GET_VERSION, undefined, 0],
      ['cman_set_version', admin, Command.SET_VERSION, numbers(6, 2, 0, 0), -2],
      ['cman_get_cluster', program, Command.GET_CLUSTER, undefined, 0],
      ['cman_get_extra_info', program, Command.GET_EXTRA_INFO, undefined, 0],
      ['cman_get_fenceinfo', program, Command.GET_FENCE_INFO, numbers(2), 0],
      ['cman_node_fenced', admin, Command.UPDATE_FENCE_INFO, new Fields(272).set32(0, 2).setText(16, 20, 'a').bytes, 0],
      ['cman_set_votes', admin, Command.SET_VOTES, numbers(2, 1), 0],
      ['cman_set_expected_votes', admin, Command.SET_EXPECTED_VOTES, numbers(3), 0],
      ['cman_set_debuglog', admin, Command.SET_DEBUG_LOG, numbers(1), 0],
      ['cman_set_dirty', admin, Command.SET_DIRTY, undefined, 0],
      ['cman_register_quorum_device', admin, Command.REGISTER_DEVICE, named(4, 'qd', 20), 0],
      ['cman_update_quorum_device', admin, Command.UPDATE_DEVICE, named(4, 'qd', 20), 0],
      ['cman_poll_quorum_device', admin, Command.POLL_DEVICE, numbers(0), 0],
      ['cman_unregister_quorum_device', admin, Command.UNREGISTER_DEVICE, undefined, 0],
      ['cman_barrier_register', program, Command.BARRIER, barrier(1), 0],
      ['cman_barrier_change', program, Command.BARRIER, new Fields(48, barrier(2)).set32(36, 1).bytes, 0],
      ['cman_barrier_delete', program, Command.BARRIER, barrier(3), 0],
      ['cman_kill_node', admin, Command.KILL_NODE, numbers(9), -22],
    ];
    for (const [name, connection, command, body, expected] of calls) {
      expect(await connection.status(command, body), name).to.equal(expected);
    }
  });

  it('hear each other on all nodes, and wait for each other at a barrier', async () => {
    const all = [1, 2, 3].map((id) => open(id, 'cman_client'));
    for (const program of all) {
      expect(await program.status(Command.BIND, numbers(11))).to.equal(0);
      expect(await program.status(Command.BARRIER, barrier(1))).to.equal(0);
    }
    for (const program of all) await program.say();
    const [first, second, third] = all as [OldProgram, OldProgram, OldProgram];
    const hello = new Fields(13).set(8, Buffer.from('hello')).bytes;
    const delivered = `40000100 ${Buffer.from(numbers(3, 11)).toString('hex')}${Buffer.from('hello').toString('hex')}`;
    // Its own copy comes first: there is no answer.
    expect(await third.say(Command.DATA, hello)).to.deep.equal([delivered]);
    expect(await first.say()).to.deep.equal([delivered]);
    await second.say();
    const arrivals = all.map((program) => program.status(Command.BARRIER, barrier(4)));
    expect(await Promise.all(arrivals)).to.deep.equal([0, 0, 0]);
  });

  it('are commanded by people with chorale cman, and one node leaves', async () => {
    const { stdout, code } = await cluster.command(1, 'cman');
    expect(stdout).to.match(/^Version: 6\.2\.0\nConfig Version: 0\nCluster Name: test\n/);
    expect(code).to.equal(0);
    const nodes = JSON.parse((await cluster.command(1, 'cman', 'nodes', '--json')).stdout) as { state: string }[];
    expect(nodes.map(({ state }) => state)).to.deep.equal(['member', 'member', 'member']);
    expect((await cluster.command(1, 'cman', 'votes', '2', '--node', 'n2')).stdout).to.equal('n2 has 2 votes\n');
    const refused = await cluster.command(1, 'cman', 'kill', 'n9');
    expect(refused).to.deep.include({ code: 1, stdout: '' });
    expect(refused.stderr).to.contain('there is no node "n9"; there are n1, n2, n3');
    expect((await cluster.command(1, 'cman', 'wait', '--quorum')).code).to.equal(0);
    const shown = await cluster.command(1, 'quorum', 'status', '--json');
    expect(shown.stderr).to.equal('');
    const status = JSON.parse(shown.stdout) as { provider: string };
    expect(status.provider).to.equal('quorum_cman');
    expect((await cluster.command(3, 'cman', 'leave', '--remove')).code).to.equal(0);
    expect(await cluster.daemons[2]!.ended()).to.equal(0);
    await cluster.daemons[0]!.isWith(cluster, [1, 2]);
  });
});
