import { B_01_01 } from 'chorale/sdk';
import type { SimulatedProgram } from '../../../../../core/sdk/testing/program.js';
import * as ckpt from '../../../../../plugins/ckpt/index.js';
import * as msg from '../../../../../plugins/msg/index.js';
import { Property } from '../properties.js';
import { BALLAST_BYTES } from '../slow-transfers.js';
import { Workload, type WorkloadNode } from './workload.js';

const INTERVAL_MS = 5000;
const HOUR = 3_600_000_000_000n;
/** Synchronization itself carries the first chunks, at full speed. */
const CHECKPOINT_BYTES = BALLAST_BYTES + 128 * 1024;
const CHECKPOINT = {
  creationFlags: ckpt.CreationFlags.WR_ALL_REPLICAS,
  retentionDuration: HOUR,
  checkpointSize: 2 * CHECKPOINT_BYTES,
  maxSections: 10_000,
  maxSectionSize: CHECKPOINT_BYTES,
  maxSectionIdSize: 8,
};
const QUEUE = { creationFlags: msg.CreationFlags.PERSISTENT, size: [65536, 65536, 65536, 65536], retentionTime: 0n };
const ACCESS = ckpt.OpenFlags.READ | ckpt.OpenFlags.WRITE;
const DATA = new Uint8Array(1);

/** A checkpoint and a message queue of one name, with the number of acknowledged additions. */
interface Objects {
  readonly name: string;
  /** The daemons that have shown all of it, and have missed no addition since. */
  readonly holders: Set<WorkloadNode>;
  creator?: WorkloadNode;
  exist?: true;
  sections: number;
  messages: number;
}

/** Each host adds sections to a checkpoint and messages to a queue, and counts them. Both are only in memory. */
export class MemoryWorkload extends Workload {
  /** Whether the checkpoint is large enough for a transfer outside of the synchronization. */
  hasBallast = false;
  private objects: Objects = { name: 'first', holders: new Set(), sections: 0, messages: 0 };
  private readonly servedAt = new Map<WorkloadNode, number>();
  private sectionIds = 0;

  get holders(): WorkloadNode[] {
    return [...this.objects.holders].filter(({ isRunning }) => isRunning);
  }

  hasServed(daemon: WorkloadNode, since: number): boolean {
    return (this.servedAt.get(daemon) ?? -1) >= since;
  }

  /** No host is left to keep the state, so the programs begin again. */
  excuseLoss(): void {
    this.objects = { name: `after ${this.cluster.now}`, holders: new Set(), sections: 0, messages: 0 };
  }

  begin(daemon: WorkloadNode, program: SimulatedProgram): void {
    let checkpoints: ckpt.Ckpt | undefined;
    let queues: msg.Msg | undefined;
    const step = async (): Promise<void> => {
      checkpoints ??= await new ckpt.CkptLibrary(program).initialize({}, B_01_01);
      queues ??= await new msg.MsgLibrary(program).initialize({}, B_01_01);
      const { objects } = this;
      const lost = (text: string): void => {
        if (objects === this.objects) this.cluster.violate(Property.MEMORY, `node ${daemon.id}: ${text}`);
      };
      if (!objects.exist) return this.create(objects, daemon, checkpoints, queues);
      const began = this.cluster.now;
      await this.add(objects, daemon, checkpoints, queues, lost).catch((error: Error & { spec?: string }) => {
        if (error.spec === 'SA_AIS_ERR_NOT_EXIST') lost(error.message);
        throw error;
      });
      objects.holders.add(daemon);
      this.servedAt.set(daemon, began);
    };
    void this.repeat(daemon, INTERVAL_MS, () =>
      step().catch((error: Error & { spec?: string }) => {
        // With `require_quorum`, the handles of a node that was left out have ended.
        if (/LIBRARY|BAD_HANDLE/.test(`${error.spec}`)) checkpoints = queues = undefined;
        throw error;
      }),
    );
  }

  private async create(objects: Objects, daemon: WorkloadNode, checkpoints: ckpt.Ckpt, queues: msg.Msg): Promise<void> {
    if (objects.creator?.isRunning !== true) objects.creator = daemon;
    if (objects.creator !== daemon) return;
    const checkpoint = await checkpoints.checkpointOpen(objects.name, CHECKPOINT, ACCESS | ckpt.OpenFlags.CREATE, HOUR);
    const ballast = this.hasBallast ? new Uint8Array(CHECKPOINT_BYTES) : DATA;
    await checkpoint.sectionCreate({ sectionId: `${++this.sectionIds}` }, ballast);
    objects.sections++;
    await (await queues.queueOpen(objects.name, QUEUE, msg.OpenFlags.CREATE, HOUR)).close();
    objects.exist = true;
    objects.holders.add(daemon);
  }

  private async add(
    objects: Objects,
    { node }: WorkloadNode,
    checkpoints: ckpt.Ckpt,
    queues: msg.Msg,
    lost: (text: string) => void,
  ): Promise<void> {
    const { name, sections, messages } = objects;
    const checkpoint = await checkpoints.checkpointOpen(name, null, ACCESS, HOUR);
    const added = (kind: 'sections' | 'messages') => (): void => {
      objects[kind]++;
      for (const holder of objects.holders)
        if (holder.isRunning && !node.members.includes(holder.id)) objects.holders.delete(holder);
    };
    const [{ numberOfSections }] = await Promise.all([
      checkpoint.statusGet(),
      checkpoint.sectionCreate({ sectionId: `${++this.sectionIds}` }, DATA).then(added('sections')),
      queues.messageSend(name, { priority: 0, data: DATA }, HOUR).then(added('messages')),
    ]);
    // The status is local, so it has another node's message for certain only after this node's own.
    const { numberOfMessages } = (await queues.queueStatusGet(name)).usage[0]!;
    if (numberOfSections < sections) lost(`${numberOfSections} of ${sections} sections`);
    if (numberOfMessages <= messages) lost(`${numberOfMessages} of ${messages + 1} messages`);
    await checkpoint.close();
  }
}
