import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from '../../../../core/client/connect.js';
import { CpgClient } from '../../../../core/services/cpg/client/client.js';
import { thisHost } from '../../../../core/daemon/config/host.js';
import { loadConfig } from '../../../../core/daemon/config/load.js';
import { createDaemonNode, type Daemon } from '../../../../core/roles/compose.js';
import { createLogging } from '../../../../core/daemon/log/logging.js';
import {
  configFile,
  instanceOf,
  makeLayout,
  NODE_IDS,
  temporaryDirectory,
  type LoopbackLayout,
} from '../../../../core/platform/loopback-layout.js';
import { nodeClock } from '../../../../core/platform/node-clock.js';
import { ADDRESSES, fabric, isEmulated, missing } from '../../../support/lab/verbs/fabric.js';
import { eventually } from '../../../support/wait.js';
import { patterned } from './transport-suite.js';

/** An emulated machine is slow. */
const TOKEN_MS = isEmulated ? 10_000 : 1000;
const TOTEM = ['transport: iba', `token: ${TOKEN_MS}`, 'crypto_cipher: aes256-gcm', 'crypto_hash: none'];
const SMALL = { firstCheck: 10, slots: 4096, largeSlots: 256 };
const QUIET = { toStderr: false, toSyslog: false, toLogfile: false, subsystems: new Map(), blackbox: false };

/** A daemon, and a client of it in a group that all are in. */
class Member {
  /** What came: the sender and the length of each message, or what was wrong with it. */
  readonly heard: string[] = [];

  private constructor(
    readonly daemon: Daemon,
    readonly socketPath: string,
  ) {}

  client!: CpgClient;

  static async start(places: LoopbackLayout, id: number): Promise<Member> {
    const { config } = await loadConfig(configFile(places, id), thisHost(instanceOf(id)));
    const logging = createLogging({ ...config.logging, ...QUIET }, { program: 'ring', hostname: '', pid: 0 });
    const socketPath = join(places.runDirectory, `${id}.sock`);
    return new Member(await createDaemonNode({ config, logging, socketPath, transport: SMALL }), socketPath);
  }

  async join(): Promise<void> {
    this.client = new CpgClient(await connect('cpg', { path: this.socketPath, timeoutMs: 60_000 }), {
      pid: process.pid,
      clock: nodeClock,
    });
    this.client.listen((event) => {
      if (event.kind !== 'message') return;
      const isWhole = Buffer.compare(event.data, patterned(event.data.length)) === 0;
      this.heard.push(`${event.data.length} bytes of ${event.sender.nodeId}${isWhole ? '' : ', damaged'}`);
    });
    await this.client.join('ring');
  }

  isWith(ids: readonly number[]): boolean {
    return this.daemon.node.state === 'operational' && `${this.daemon.node.members}` === `${ids}`;
  }

  async end(): Promise<void> {
    this.client?.close();
    this.daemon.node.crash();
    await this.daemon.leave();
  }
}

/**
 * The smallest ring that means something: three daemons in this process, each at an address of one card. It runs on the stand-in
 * in every test run, and on the emulated machine in the long ones.
 */
describe('net: an encrypted ring over RDMA', () => {
  let places: LoopbackLayout | undefined;
  const members: Member[] = [];

  before(async function () {
    if (missing !== undefined && process.env['CI'] === 'true')
      throw new Error(`the tests need ${missing}: see .ci/run`);
    if (missing !== undefined) this.skip();
    fabric();
    const directory = await temporaryDirectory('rdma-');
    const keyFile = join(directory, 'authkey');
    places = await makeLayout(directory, [...TOTEM, `keyfile: ${keyFile}`]);
    writeFileSync(keyFile, patterned(256), { mode: 0o400 });
    for (const id of NODE_IDS) {
      const file = configFile(places, id);
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll('127.0.0.', ADDRESSES[0]!.slice(0, -1)));
      members.push(await Member.start(places, id));
    }
    await oneRing();
    for (const member of members) await member.join();
  });
  after(async () => {
    for (const member of members) await member.end();
    if (places !== undefined) rmSync(places.directory, { recursive: true });
  });

  const oneRing = (ids = NODE_IDS): Promise<true> =>
    eventually('one ring', () => members.every((member) => member.isWith(ids)));

  /** Each sends messages of these sizes, and the first one more. All get all, whole and in one order. */
  async function exchange(sizes: readonly number[], more: readonly number[] = []): Promise<void> {
    const sizesOf = (id: number): readonly number[] => (id === 1 ? [...sizes, ...more] : sizes);
    const before = members.map(({ heard }) => heard.length);
    const count = members.length * sizes.length + more.length;
    await Promise.all(
      members.map(async ({ client, daemon }) => {
        for (const size of sizesOf(daemon.node.nodeId)) await client.multicast(patterned(size));
      }),
    );
    const came = (): string[][] => members.map(({ heard }, i) => heard.slice(before[i]));
    await eventually('all messages on all nodes', () => came().every(({ length }) => length === count));
    const [first, ...others] = came();
    for (const other of others) expect(other).to.deep.equal(first);
    const sent = members.flatMap(({ daemon: { node } }) =>
      sizesOf(node.nodeId).map((size) => `${size} bytes of ${node.nodeId}`),
    );
    expect(first).to.have.members(sent);
  }

  it('delivers messages of 1 byte to 1 MB in one order', () => exchange([1, 1000, 1024, 1500, 50_000], [1_000_000]));

  it('loses a member and has it back', async () => {
    await members.pop()!.end();
    await oneRing([1, 2]);
    await exchange([10, 5000]);
    members.push(await Member.start(places!, 3));
    await oneRing();
    await members[2]!.join();
    await exchange([10, 5000]);
  });

  it('forms again after the port was down', async () => {
    fabric().setPort(false);
    await eventually('every node alone', () => members.every(({ daemon }) => daemon.node.members.length === 1));
    fabric().setPort(true);
    await oneRing();
    await exchange([10, 5000]);
  });
});
