// An SA-aware component that needs CKPT to start and for each change of its role. Argument: the history.
import { randomUUID } from 'node:crypto';
import { runComponent } from 'chorale/amf';
import type { Event } from '../history.js';
import { HOST, history, openCheckpoint, openCkpt } from './common.js';

const report = (state: Event<'component'>['state']): void =>
  history.add('component', HOST, { name: 'aware', pid: process.pid, state });
let isActive = false;

report('started');
const checkpoint = await openCheckpoint(await openCkpt(), 'handovers');
const save = () => checkpoint.sectionCreate({ sectionId: randomUUID() }, Uint8Array.of(HOST));

await runComponent({
  standby: () => checkpoint.statusGet(),
  async active() {
    await checkpoint.statusGet();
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
