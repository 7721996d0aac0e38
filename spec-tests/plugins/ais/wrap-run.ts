import { LAST_CALL } from '../../../core/client/ais/library.js';
import { CLIENT_IDS } from '../../../core/host/clients/client-hub.js';
import { B_01_01, SA_TIME_END as END } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import ckpt, { CkptLibrary, SectionsChosen } from '../../../plugins/ckpt/index.js';
import evt, { EvtLibrary } from '../../../plugins/evt/index.js';
import lck, { LckLibrary, LockFlags, LockMode } from '../../../plugins/lck/index.js';
import msg, { CreationFlags, MsgLibrary, OpenFlags } from '../../../plugins/msg/index.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { range } from '../../support/effort.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const LIVES = 'counters: a wrap spares what lives';
const QUEUE = { creationFlags: CreationFlags.PERSISTENT, size: [99, 99, 99, 99], retentionTime: 0n };

/** Handles and nodes whose counters come round to the numbers of calls, objects and messages that still live. */
export function runWraps(seed: number): Promise<ServiceRunResult> {
  return new WrapRun(seed).play(LIVES);
}

/** Returns a function that stands in for the calls that bring a handle's counters back to here, and `calls` further. */
function lapOf(handle: object): (calls?: number) => void {
  const { [LAST_CALL]: lastCall, lastNumber } = handle as { [LAST_CALL]: number; lastNumber: number };
  if (!Number.isInteger(lastCall + lastNumber)) throw new Error('the handle has other counters');
  return (calls = 0) => void Object.assign(handle, { [LAST_CALL]: (lastCall + calls) % 2 ** 30, lastNumber });
}

class WrapRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'wraps');
    const plugins = () => [ckpt, evt, lck, msg];
    this.cluster = new MinimalCluster({ nodes: this.nodeIds, seed, parameters: QUICK_RING, plugins });
  }

  protected async go(): Promise<void> {
    const { cluster } = this;
    cluster.start();
    await cluster.formed(1, 2, 3);
    for (const use of [this.locks, this.checkpoints, this.events, this.requests]) await cluster.settled(use.call(this));
    await this.messages();
  }

  /** Its connection gets the lowest free id, after a wrap. */
  private program(node: number) {
    this.cluster.node(node).hub.lastId = CLIENT_IDS - 1;
    return this.cluster.program(node);
  }

  private async locks(): Promise<void> {
    const library = () => new LckLibrary(this.program(1)).initialize({}, B_01_01);
    const [active, standby] = [await library(), await library()];
    await (await active.resourceOpen('leader', 1, END)).lock(LockMode.EX, 0, 0n, END);
    const lap = lapOf(standby);
    const leading = (await standby.resourceOpen('leader', 1, END)).lock(LockMode.EX, 0, 0n, END);
    for (const round of range(0, 3)) {
      lap();
      const other = await standby.resourceOpen(`other ${round}`, 1, END);
      await other.lock(LockMode.EX, LockFlags.ORPHAN, 0n, END);
      await other.close();
    }
    await active.finalize();
    await standby.resourceUnlock((await leading).lockId, END);
  }

  private async checkpoints(): Promise<void> {
    const handle = await new CkptLibrary(this.program(1)).initialize({}, B_01_01);
    const sizes = { checkpointSize: 8, maxSections: 2, maxSectionSize: 4, maxSectionIdSize: 8 };
    const lap = lapOf(handle);
    const open = (name: string) => {
      lap();
      return handle.checkpointOpen(name, { creationFlags: 1, retentionDuration: END, ...sizes }, 7, END);
    };
    await (await open('retained')).close();
    const [full, empty] = [await open('full'), await open('empty')];
    await full.sectionCreate({ sectionId: 'a' }, 'a');
    const iteration = await full.sectionIterationInitialize(SectionsChosen.ANY);
    lap();
    await empty.sectionIterationInitialize(SectionsChosen.ANY);
    if ((await iteration.next()) === undefined) this.violate(LIVES, 'an iteration has replaced another');
    const names = Object.keys((this.cluster.node(1).dump()['services'] as { ckpt: object }).ckpt);
    if (names.length !== 3) this.violate(LIVES, `the checkpoints are ${names.join()}`);
  }

  private async events(): Promise<void> {
    const handle = await new EvtLibrary(this.program(1)).initialize({ eventDeliver: () => undefined }, B_01_01);
    const lap = lapOf(handle);
    for (const name of ['one', 'two']) {
      lap();
      await (await handle.channelOpen(name, 7, END)).eventSubscribe([], 1);
    }
  }

  private async requests(): Promise<void> {
    const handle = await new MsgLibrary(this.program(1)).initialize({}, B_01_01);
    const lap = lapOf(handle);
    const queue = await handle.queueOpen('requests', QUEUE, OpenFlags.CREATE, END);
    const answer = handle.messageSendReceive('requests', { data: 'patient' }, END);
    lap();
    await Promise.allSettled([handle.messageSendReceive('requests', { data: 'times out' }, 10_000_000n)]);
    await handle.messageReply({ data: '' }, (await queue.messageGet(END)).senderId, END);
    await answer;
  }

  private async messages(): Promise<void> {
    const { cluster, random } = this;
    const library = (node: number) => cluster.settled(new MsgLibrary(this.program(node)).initialize({}, B_01_01));
    const [reader, other] = [await library(2), await library(3)];
    const queue = await cluster.settled(reader.queueOpen('Q', QUEUE, OpenFlags.CREATE, END));
    let sender = await library(1);
    const lap = lapOf(sender);
    let sent = 0;
    const got: number[] = [];
    const send = async (count: number): Promise<void> => {
      for (const end = sent + count; sent < end; sent++) {
        lap(random.pick([0, 2 ** 29, random.below(2 ** 30)]));
        await cluster.settled(sender.messageSend('Q', { data: Uint8Array.of(sent) }, END));
      }
    };
    const read = async (count: number): Promise<void> => {
      const gets = await cluster.settled(Promise.allSettled(range(0, count).map(() => queue.messageGet(0n))));
      for (const one of gets) if (one.status === 'fulfilled') got.push(one.value.message.data[0]!);
    };
    await send(6);
    await read(random.between(1, 4));
    this.part([3]);
    await cluster.formed(1, 2);
    // Both sides change something, so that they merge.
    await cluster.settled(other.queueOpen('other', QUEUE, OpenFlags.CREATE, END));
    await send(8);
    await read(random.below(8));
    await cluster.settled(sender.finalize());
    sender = await library(1);
    await send(3);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await read(2 * sent);
    if (got.sort((a, b) => a - b).join() !== range(0, sent).join())
      this.violate("counters: a message's identity does not wrap", `of ${sent} messages came ${got.join(' ')}`);
  }
}
