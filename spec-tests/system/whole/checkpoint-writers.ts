import { B_01_01, SA_TIME_END as END } from 'chorale/sdk';
import type { SimulatedProgram } from 'chorale/testing';
import { type Ckpt, CkptLibrary, CreationFlags, OpenFlags } from '../../../plugins/ckpt/index.js';
import { type Lck, LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import { Workload, type WorkloadNode } from '../procedures/simulated/workloads/workload.js';
import { Property } from './properties.js';

const INTERVAL_MS = 1000;
const ATTRIBUTES = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  retentionDuration: END,
  checkpointSize: 64,
  maxSections: 2,
  maxSectionSize: 32,
  maxSectionIdSize: 8,
};
const FLAGS = OpenFlags.READ | OpenFlags.WRITE | OpenFlags.CREATE;

/** Each host competes for an LCK lock. The holder writes its term to a checkpoint until a call fails, and never asks for its lock again. */
export class CheckpointWriters extends Workload {
  holder: WorkloadNode | undefined;
  writtenAt = -1;
  private terms = 0;

  begin(daemon: WorkloadNode, program: SimulatedProgram): void {
    void this.repeat(daemon, INTERVAL_MS, async () => {
      try {
        const ckpt = await new CkptLibrary(program).initialize({}, B_01_01);
        await this.hold(daemon, ckpt, await new LckLibrary(program).initialize({}, B_01_01));
      } finally {
        program.kill();
      }
    });
  }

  private async hold(daemon: WorkloadNode, ckpt: Ckpt, lck: Lck): Promise<void> {
    const { cluster } = this;
    const checkpoint = await ckpt.checkpointOpen('guarded', ATTRIBUTES, FLAGS, END);
    const resource = await lck.resourceOpen('guard', ResourceOpenFlags.RESOURCE_CREATE, END);
    if ((await resource.lock(LockMode.EX, 0, 0n, END)).lockStatus !== LockStatus.GRANTED) return;
    const term = ++this.terms;
    this.holder = daemon;
    cluster.note(`n${daemon.id} holds the checkpoint's lock in term ${term}`);
    // An earlier holder has usually created it. After any other error, the next call fails too.
    await checkpoint.sectionCreate({ sectionId: 'term' }, `${term}`).catch(() => undefined);
    for (;;) {
      const current = this.terms;
      await checkpoint.sectionOverwrite('term', `${term}`);
      if (current > term) cluster.violate(Property.NO_STALE_WRITE, `n${daemon.id} writes ${term} in term ${current}`);
      this.writtenAt = cluster.now;
      await cluster.sleep(INTERVAL_MS - (cluster.now % INTERVAL_MS));
      const found = Number(new TextDecoder().decode((await checkpoint.read([{ sectionId: 'term' }]))[0]));
      if (found < term) cluster.violate(Property.NO_STALE_WRITE, `n${daemon.id} reads ${found} in term ${term}`);
    }
  }
}
