import { closeSync, openSync } from 'node:fs';
import { loadNative } from '../../../../../core/platform/native.js';
import { ACCEPT_NONE } from '../../../../../core/platform/native-ipc.js';
import { flushAndExit } from '../../../../../core/platform/process-end.js';

// Listens at the name it is given without a descriptor for a client, nor one to spare. Prints how often one that waits wakes it
// meanwhile; then, when there are some again and another client comes, how many it has let in.
const native = loadNative();
const taken: number[] = [];
const take = (): void => {
  try {
    for (;;) taken.push(openSync('/dev/null', 'r'));
  } catch {
    // That is all.
  }
};
let [wakes, clients] = [0, 0];
take();
// For the two that it needs.
for (let i = 0; i < 2; i++) closeSync(taken.pop()!);
const poller = new native.IpcPoller(() => {
  wakes++;
  while (poller.accept(listening) > ACCEPT_NONE) clients++;
  if (clients === 2) {
    console.log('clients');
    void flushAndExit(0);
  }
  if (wakes === 1) setTimeout(report, 200);
});
poller.start();
closeSync(taken.pop()!);
const listening = poller.listen(process.argv[2]!);
console.log('listening');

function report(): void {
  console.log(`wakes ${wakes}`);
  for (const fd of taken.splice(0)) closeSync(fd);
}
