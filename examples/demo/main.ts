import { setTimeout as sleep } from 'node:timers/promises';
import { runComponent } from 'chorale/amf';
import { CkptLibrary, CreationFlags, OpenFlags, SA_CKPT_DEFAULT_SECTION_ID } from 'chorale/ckpt';
import { connectIpc } from 'chorale/ipc';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { flushAndExit } from 'chorale/sdk/library';
import { CounterClient } from '../counter/client.js';

const NAME = 'tickets';
const TICKET_MS = 100;
const ATTRIBUTES = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  checkpointSize: 32,
  retentionDuration: SA_TIME_END,
  maxSections: 1,
  maxSectionSize: 32,
  maxSectionIdSize: 1,
};

const demo = await connectIpc(process.env['DEMO_SOCKET']!, { timeoutMs: 30_000 });
const report = (progress: object) =>
  demo.request(JSON.stringify({ daemon: process.env['CHORALE_SOCKET'], ...progress }));
const counters = await CounterClient.connect();
const ckpt = await new CkptLibrary().initialize({}, B_01_01);
const checkpoint = await ckpt.checkpointOpen(
  NAME,
  ATTRIBUTES,
  OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE,
  SA_TIME_END,
);
const lck = await new LckLibrary().initialize({ lockStripped: () => fail('the lock is lost') }, B_01_01, {
  dispatch: 'automatic',
});

async function issueTickets(signal: AbortSignal): Promise<void> {
  const resource = await lck.resourceOpen(NAME, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
  const { lockStatus } = await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
  if (lockStatus !== LockStatus.GRANTED) throw new Error(`the lock was refused with status ${lockStatus}`);
  const [stored] = await checkpoint.read([{ sectionId: SA_CKPT_DEFAULT_SECTION_ID }]);
  let ticket = Number(new TextDecoder().decode(stored));
  await report({ kind: 'active', ticket });
  for (; !signal.aborted; await sleep(TICKET_MS)) {
    // The number is stored first, so a crash can skip one, but never repeat one.
    await checkpoint.sectionOverwrite(SA_CKPT_DEFAULT_SECTION_ID, `${++ticket}`);
    await report({ kind: 'issued', ticket, counted: await counters.add(NAME) });
  }
  await resource.close();
}

/** AMF starts a new process, and gives the work to the standby. */
function fail(cause: unknown): void {
  console.error(cause);
  void flushAndExit(1);
}

let stop = new AbortController();
let work: Promise<void> | undefined;
await runComponent({
  standby: async () => void (await report({ kind: 'standby' })),
  active: () => void (work ??= issueTickets(stop.signal).catch(fail)),
  release: async () => {
    stop.abort();
    await work;
    [stop, work] = [new AbortController(), undefined];
  },
});
