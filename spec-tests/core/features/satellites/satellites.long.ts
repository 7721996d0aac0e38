// @cpus 1
import { availableParallelism, freemem } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'chai';
import { usageOf, type Usage } from '../../../../bench/ring/proc.js';
import { openCpg, type CpgClient } from '../../../../core/services/cpg/client/index.js';
import { needsLab, type Client, type Daemon } from '../../../system/interop/lab.js';
import { SatelliteLab } from '../../../system/interop/satellite-lab.js';
import { RUN_SEED, SLICE } from '../../../support/effort.js';
import { eventually } from '../../../support/wait.js';

/** Memory of a satellite's daemon and what else it takes, generously. */
const SATELLITE_BYTES = 90e6;
/** What a processor starts in a minute or two. */
const ON_A_PROCESSOR = 25;
const COUNT = Math.min(
  SLICE ? 6 : 200,
  ON_A_PROCESSOR * availableParallelism(),
  Math.floor((0.8 * freemem()) / SATELLITE_BYTES),
);
/** Those on one host have one address, from which ten a second are let in. */
const ON_A_HOST = 10;
/** With Corosync on the ring a group has 128 processes at most. */
const IN_A_GROUP = 100;
const GROUPS = Array.from({ length: Math.ceil(COUNT / IN_A_GROUP) }, (_, i) => `group-${i + 1}`);
const RING_NODES = 3;
const FIRST_ID = 1001;
/** Daemons that start at a time. */
const STARTING = 8;
/** Messages of each satellite's program before a fault, and behind it. */
const MESSAGES = 5;
const REST_SECONDS = 10;
const TOKEN_MS = 3000;
const PATIENCE_MS = 300_000;
/** What the lab's programs have at the start of a message: sender, number, length. */
const HEAD_BYTES = 12;

/** A program on a satellite, in one of the groups. */
class Program {
  readonly heard: string[] = [];
  readonly gone: string[] = [];
  said = 0;
  /** Members of the ring that it was told of last. */
  ring: readonly number[] = [];
  private client!: CpgClient;
  lost: string | undefined;

  constructor(
    readonly nodeId: number,
    readonly satellite: Daemon,
    readonly group: string,
  ) {}

  async join(): Promise<void> {
    const { socket: path } = this.satellite;
    this.lost = undefined;
    this.client = await eventually(
      `satellite ${this.nodeId}`,
      () => openCpg({ path }).catch(() => undefined),
      PATIENCE_MS,
    );
    void this.client.ended.then((why) => (this.lost = why?.message ?? 'closed'));
    this.client.listen((event) => {
      if (event.kind === 'message') this.hear(event.data);
      else if (event.kind === 'ring') this.ring = event.members;
      else if (event.kind === 'membership')
        this.gone.push(...event.left.map(({ nodeId, reason }) => `${nodeId} (${reason})`));
    });
    await this.client.join(this.group);
  }

  async say(messages: number): Promise<void> {
    for (let i = 0; i < messages; i++) {
      const data = new Uint8Array(HEAD_BYTES + 50);
      new Uint32Array(data.buffer, 0, 3).set([this.nodeId, this.said++, data.length]);
      await this.client.multicast(data);
    }
  }

  leave(): void {
    this.client.close();
  }

  private hear(data: Uint8Array): void {
    const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
    this.heard.push([0, 4, 8].map((at) => view.getUint32(at, true)).join(':'));
  }
}

/** As many satellites as the machine bears, up to 200. */
describe(`${COUNT} satellites with a daemon each, around two Chorale nodes and one of Corosync's`, function () {
  needsLab(this);

  let lab: SatelliteLab;
  let nodes: Daemon[];
  /** Programs on the Corosync node, by their groups. */
  const witnesses = new Map<string, Client>();
  const programs: Program[] = [];

  before(async () => {
    lab = new SatelliteLab(RING_NODES + Math.ceil(COUNT / ON_A_HOST), TOKEN_MS, true);
    nodes = lab.start('chorale', 'chorale', 'corosync');
    await formed();
    for (const group of GROUPS) witnesses.set(group, await nodes[2]!.client(group));
    const next = Array.from({ length: COUNT }, (_, i) => i).values();
    await Promise.all(
      Array.from({ length: STARTING }, async () => {
        for (const i of next) {
          const nodeId = FIRST_ID + i;
          const host = RING_NODES + 1 + Math.floor(i / ON_A_HOST);
          const program = new Program(nodeId, lab.satellite(host, [1, 2], nodeId).start(), GROUPS[i % GROUPS.length]!);
          await program.join();
          programs.push(program);
          if (programs.length % 50 === 0) console.log(`      ${programs.length} satellites are there`);
        }
      }),
    );
  });
  after(async () => {
    for (const program of programs) program.leave();
    await lab.close();
  });

  const formed = (): Promise<unknown> =>
    Promise.all(nodes.map((node) => node.on([1, 2, 3], PATIENCE_MS).then(() => undefined)));

  /** All programs send, and every one gets everything of its group, the one on the Corosync node too, in one order. */
  async function talk(meanwhile?: () => Promise<void>): Promise<void> {
    const say = (): Promise<unknown> => Promise.all(programs.map((program) => program.say(MESSAGES)));
    const first = say();
    await meanwhile?.();
    await Promise.all([first, say()]);
    for (const [group, witness] of witnesses) {
      const members = programs.filter((program) => program.group === group);
      const total = members.reduce((sum, { said }) => sum + said, 0);
      await witness.delivered(total, PATIENCE_MS);
      await eventually(
        `all messages of ${group}`,
        () => members.every(({ heard }) => heard.length >= total),
        PATIENCE_MS,
      );
      const order = witness.deliveries();
      expect([order.length, new Set(order).size], 'each message once').to.deep.equal([total, total]);
      for (const { heard, nodeId } of members) {
        expect(heard.join(' ') === order.join(' '), `the order on satellite ${nodeId}`).to.equal(true);
      }
    }
  }

  function nobodyNoticed(): void {
    expect(programs.flatMap(({ lost, nodeId }) => (lost === undefined ? [] : [`${nodeId}: ${lost}`]))).to.deep.equal(
      [],
    );
    expect([...new Set(programs.flatMap(({ gone }) => gone))]).to.deep.equal([]);
    for (const witness of witnesses.values()) expect(witness.changes().flatMap(({ left }) => left)).to.deep.equal([]);
  }

  it('get all messages in the one order', async () => {
    await talk();
    nobodyNoticed();
  });

  for (const victim of SLICE ? [1 + (RUN_SEED % 2)] : [1, 2]) {
    it(`notice nothing when node ${victim}, the parent of many, is killed while all send`, async () => {
      const node = nodes[victim - 1]!;
      await talk(() => node.kill());
      node.start();
      await formed();
      // Only from here on can they go on at that node: it knows nothing of the ring before.
      const haveHeard = (): boolean => programs.every(({ ring }) => ring.length === RING_NODES);
      await eventually('the new ring on all satellites', haveHeard, PATIENCE_MS);
      nobodyNoticed();
    });
  }

  if (SLICE) return;

  it('take no more memory than a ring node, and little of a processor at rest', async () => {
    const mean = (of: keyof Usage): number =>
      programs.reduce((sum, { satellite }) => sum + usageOf(satellite.pid)[of], 0) / COUNT;
    const before = mean('cpuSeconds');
    await delay(1000 * REST_SECONDS);
    const percent = (100 * (mean('cpuSeconds') - before)) / REST_SECONDS;
    const resident = mean('residentBytes');
    console.log(`      a satellite has ${(resident / 1e6).toFixed(0)} MB, and ${percent.toFixed(2)} % of a processor`);
    expect(resident).to.be.below(usageOf(nodes[0]!.pid).residentBytes);
    expect(percent).to.be.below(2);
  });

  it('lose no message silently when one parent is killed right after the other has restarted', async () => {
    const [one, two] = nodes as [Daemon, Daemon];
    await one.kill();
    await talk();
    // These cannot hear of the ring with node 1, so that no parent will know their position. For the others it is a race.
    const host = RING_NODES + 1;
    lab.split([2], [host]);
    one.start();
    await formed();
    await two.kill();
    const uninformed = programs.filter(({ satellite }) => satellite.host === host);
    await eventually('their disconnection', () => uninformed.every(({ lost }) => lost !== undefined), PATIENCE_MS);
    // Not earlier: the kernel would still deliver what the killed parent had written.
    lab.heal();
    const isSettled = ({ lost, ring }: Program): boolean => lost !== undefined || ring.join() === '1,3';
    await eventually('all others to go on', () => programs.every(isSettled), PATIENCE_MS);
    const disconnected = programs.filter(({ lost }) => lost !== undefined);
    console.log(`      ${disconnected.length} of ${COUNT} programs were disconnected`);
    for (const program of disconnected) {
      expect(program.lost).to.match(/CS_ERR_LIBRARY/);
      await witnesses.get(program.group)!.change(({ left }) => left.some(({ node }) => node === program.nodeId));
      await eventually(
        `program ${program.nodeId} to join again`,
        () =>
          program.join().then(
            () => true,
            () => false,
          ),
        PATIENCE_MS,
      );
    }
    // Nobody has sent anything meanwhile, so every program must have every message.
    await talk();
  });
});
