import { B_01_01, DispatchFlags, SA_TIME_END as END, type LibraryBindings } from 'chorale/sdk';
import { Random } from '../../../core/sdk/testing/random.js';
import ckptPlugin from '../../../plugins/ckpt/index.js';
import evtPlugin, { type EvtCallbacks } from '../../../plugins/evt/index.js';
import lckPlugin, { LockMode, LockStatus } from '../../../plugins/lck/index.js';
import msgPlugin, { CreationFlags, OpenFlags } from '../../../plugins/msg/index.js';
import { A1, RWC, text } from '../ckpt/cluster.js';
import { outcomeName } from './cluster.js';
import { InitCluster, initSettings, type InitSettings } from './init-cluster.js';
import { libraries } from './libraries.js';
import { SatelliteProgram } from '../../core/features/coordination/satellite-program.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const NO_WRITE = 'AIS handles: a former holder, or a node that was left out, writes nothing';
const KEPT = 'AIS handles: the other handles stay valid';

const FAULTS = ['pause', 'partition', 'pause in a partition', 'no quorum anywhere'] as const;
/** When the old handles write. That decides whether a request waits in Totem's send queue, in the daemon, or in its connection. */
const MOMENTS = ['as the fault begins', 'during the fault', 'as the fault ends', 'afterwards'] as const;
export const COMBINATIONS = FAULTS.length * MOMENTS.length;

const LARGE_BYTES = 300_000;
const ATTRIBUTES = { ...A1, checkpointSize: 2 * LARGE_BYTES, maxSectionSize: LARGE_BYTES, retentionDuration: END };
const QUEUE = { creationFlags: CreationFlags.PERSISTENT, size: [10_000, 0, 0, 0] as const, retentionTime: 0n };

/** A lock's holder and a program without locks write to all services, around a fault of their node. */
export async function runStaleWriter(seed: number): Promise<ServiceRunResult> {
  return new StaleWriterRun(seed, await initSettings()).play(KEPT);
}

/** Opens a handle of each service. All that the program writes is its name. */
async function open(name: string, program: LibraryBindings) {
  const events: string[] = [];
  const eventDeliver: EvtCallbacks['eventDeliver'] = (_id, event) => void events.push(text(event.dataGet()));
  const ckpt = await libraries.ckpt(program).initialize({}, B_01_01);
  const evt = await libraries.evt(program).initialize({ eventDeliver }, B_01_01, { dispatch: 'automatic' });
  const msg = await libraries.msg(program).initialize({}, B_01_01);
  const lck = await libraries.lck(program).initialize({}, B_01_01);
  const checkpoint = await ckpt.checkpointOpen('C', ATTRIBUTES, RWC, END);
  const channel = await evt.channelOpen('E', RWC, END);
  const [lock, own] = [await lck.resourceOpen('R', 1, END), await lck.resourceOpen(name, 1, END)];
  const event = channel.eventAllocate();
  const writes = [
    () => checkpoint.sectionOverwrite('s', name),
    () => event.publish(name),
    () => msg.messageSend('Q', { data: name, priority: 0 }, END),
    ...(name === 'holder' ? [] : [() => own.lockPurge()]),
  ];
  const write = () => Promise.all(writes.map((one) => one().then(() => 'OK', outcomeName)));
  const read = async () => text((await checkpoint.read([{ sectionId: 's' }]))[0]);
  const reopenAndWrite = async () => {
    const fresh = await libraries.ckpt(program).initialize({}, B_01_01);
    const reopened = await fresh.checkpointOpen('C', ATTRIBUTES, RWC, END);
    return reopened.sectionOverwrite('s', name).then(() => 'OK', outcomeName);
  };
  /** Each of these tells the program of a lost lock, or shows that it knows. */
  const recoveries: (() => Promise<unknown>)[] = [
    () => lck.finalize(),
    () => lck.dispatch(DispatchFlags.ALL),
    () => lock.close(),
    () => libraries.lck(program).initialize({}, B_01_01),
  ];
  return { reopenAndWrite, recoveries, name, checkpoint, channel, msg, lock, own, events, write, read };
}

class StaleWriterRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: InitCluster;
  private readonly random: Random;

  constructor(
    private readonly seed: number,
    settings: InitSettings,
  ) {
    super();
    this.random = new Random(seed, 'stale writer');
    const parameters = this.random.pick([settings.parameters, QUICK_RING]);
    const plugins = () => [ckptPlugin, evtPlugin, lckPlugin, msgPlugin];
    this.cluster = new InitCluster({ nodes: this.nodeIds, seed, plugins }, { ...settings, parameters });
  }

  protected async go(): Promise<void> {
    const { cluster, random, seed } = this;
    const fault = FAULTS[seed % FAULTS.length]!;
    const moment = MOMENTS[Math.floor(seed / FAULTS.length) % MOMENTS.length]!;
    const isLeftOut = fault !== 'no quorum anywhere';
    const [node, other, third] = random.shuffled(this.nodeIds) as [number, number, number];
    let satellite = 1000;
    const start = (name: string, at: number) =>
      cluster.settled(
        open(name, random.chance(0.25) ? new SatelliteProgram(cluster, at, ++satellite) : cluster.program(at)),
      );
    cluster.start();
    await cluster.formed(...this.nodeIds);
    const [holder, lockless, reader] = [
      await start('holder', node),
      await start('lockless', node),
      await start('reader', node),
    ];
    const next = await start('next', other);
    const queue = await cluster.settled(next.msg.queueOpen('Q', QUEUE, OpenFlags.CREATE, END));
    await cluster.settled(next.channel.eventSubscribe([], 1));
    for (const [sectionId, bytes] of [
      ['s', 0],
      ['ballast', random.pick([0, LARGE_BYTES])],
    ] as const)
      await cluster.settled(next.checkpoint.sectionCreate({ sectionId }, new Uint8Array(bytes)));
    await cluster.settled(holder.lock.lock(LockMode.EX, 0, 0n, END));
    // After its first write, only the node guards a handle.
    await cluster.settled(holder.checkpoint.sectionOverwrite('s', ''));
    await cluster.run(random.uniform(0, 300));

    const stale = isLeftOut ? [holder, lockless] : [holder];
    const writing: Promise<string[]>[] = [];
    const reach = async (now: typeof moment): Promise<void> => {
      if (now === moment) writing.push(...stale.map(({ write }) => write()));
      await cluster.run(0);
    };
    const takeOver = async (): Promise<void> => {
      await cluster.settled(next.lock.lock(LockMode.EX, 0, 0n, END));
      await this.expectWrites(next);
    };
    if (fault !== 'pause') cluster.partition([node], ...(isLeftOut ? [[other, third]] : [[other], [third]]));
    await reach('as the fault begins');
    if (fault.startsWith('pause')) cluster.pause(node);
    if (isLeftOut) await takeOver();
    else for (const alone of this.nodeIds) await cluster.formed(alone);
    await reach('during the fault');
    await cluster.run(random.uniform(0, 500));
    if (!isLeftOut) {
      // A ring of two would otherwise form by chance, and serve without one of these nodes.
      cluster.partition([node, other], [third]);
    } else cluster.partition();
    if (fault.startsWith('pause')) cluster.resume(node);
    await reach('as the fault ends');
    if (isLeftOut && random.chance(0.4)) await this.interruptReturn(node, [other, third]);
    await cluster.formed(node, other, ...(isLeftOut ? [third] : []));
    if (!isLeftOut) await takeOver();
    await reach('afterwards');
    const outcomes = (await cluster.settled(Promise.all(writing))).flat();
    const reopened = await cluster.settled(holder.reopenAndWrite());
    if (reopened !== 'LIBRARY') this.violate(NO_WRITE, `${fault}: a handle from after the loss gave ${reopened}`);
    await cluster.run(500);

    const messages: string[] = [];
    for (let got; (got = await cluster.settled(queue.messageGet(0n).catch(() => undefined)));)
      messages.push(text(got.message.data));
    const last = [await cluster.settled(reader.read()), next.events.at(-1), messages.at(-1)];
    if (last.some((name) => name !== 'next'))
      this.violate(NO_WRITE, `${fault}, ${moment}: the last writers are ${last.join()}`);
    // The earliest requests may have been ordered before the lock was lost.
    if (moment !== 'as the fault begins' && outcomes.some((outcome) => outcome !== 'LIBRARY'))
      this.violate(NO_WRITE, `${fault}, ${moment}: the calls gave ${outcomes.join()}`);
    const locking = reader.own.lock(LockMode.EX, 0, 0n, END).then(({ lockStatus }) => lockStatus, outcomeName);
    const status = await cluster.settled(locking);
    if (status !== LockStatus.GRANTED) this.violate(KEPT, `the lock of an idle handle gave ${status}`);
    await this.expectWrites(isLeftOut ? await start('new', node) : lockless);
    await cluster.settled(Promise.allSettled([random.pick(holder.recoveries)()]));
    const recovered = await cluster.settled(holder.reopenAndWrite());
    if (recovered !== 'OK') this.violate(KEPT, `a holder that knows of its loss got ${recovered}`);
  }

  private async interruptReturn(node: number, others: number[]): Promise<void> {
    const { cluster, random } = this;
    const limit = cluster.now + 3000;
    while (cluster.node(others[0]!).status.members.length < 3 && cluster.now < limit) await cluster.run(1);
    await cluster.run(random.uniform(0, 20));
    cluster.partition([node], others);
    await cluster.formed(...others);
    cluster.partition();
  }

  private async expectWrites({ name, write }: Awaited<ReturnType<typeof open>>): Promise<void> {
    const outcomes = await this.cluster.settled(write());
    if (outcomes.some((outcome) => outcome !== 'OK'))
      this.violate(KEPT, `the calls of ${name} gave ${outcomes.join()}`);
  }
}
