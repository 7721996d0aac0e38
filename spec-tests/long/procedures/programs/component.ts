// An SA-aware component that needs CKPT to give up its work. Argument: the history.
import { randomUUID } from 'node:crypto';
import { runComponent } from 'chorale/amf';
import type { Event } from '../history.js';
import { HOST, history, openCheckpoint, openCkpt } from './common.js';

const report = (state: Event<'component'>['state']): void =>
  history.add('component', HOST, { name: 'aware', pid: process.pid, state });
let isActive = false;

async function save(): Promise<void> {
  const ckpt = await openCkpt();
  const checkpoint = await openCheckpoint(ckpt, 'handovers');
  await checkpoint.sectionCreate({ sectionId: randomUUID() }, Uint8Array.of(HOST));
  await ckpt.finalize();
}

report('started');
await runComponent({
  active() {
    isActive = true;
    report('active');
  },
  async release() {
    if (!isActive) return;
    isActive = false;
    await save().catch((error) => history.add('error', HOST, { text: `the component cannot save its work: ${error}` }));
    report('released');
  },
  stop: () => report('stopped'),
});
