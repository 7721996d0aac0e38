import { setTimeout } from 'node:timers/promises';
import { runComponent } from 'chorale/amf';
import { CkptLibrary } from 'chorale/ckpt';
import { CreationFlags, MsgLibrary, OpenFlags } from 'chorale/msg';
import type { MsgQueue } from 'chorale/msg';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import type { SaError } from 'chorale/sdk';
import { NAME, openSessions, text } from './sessions.js';

const QUEUE = { creationFlags: CreationFlags.PERSISTENT, size: Array<number>(4).fill(1_000_000), retentionTime: 0n };

const msg = await new MsgLibrary().initialize({}, B_01_01);
const checkpoint = await openSessions(await new CkptLibrary().initialize({}, B_01_01));
const changes = await checkpoint.track();
/** The copy of the checkpoint. Only `follow` changes it. */
const sessions = new Map<string, string>();

async function follow(): Promise<void> {
  for await (const { reset, sections } of changes) {
    if (reset) sessions.clear();
    for (const { sectionId, data } of sections) {
      if (data === undefined) sessions.delete(text(sectionId));
      else sessions.set(text(sectionId), text(data));
    }
  }
}

async function answer(request: string): Promise<string> {
  const [verb, sectionId, value] = request.split(' ');
  if (verb === 'status') return `process ${process.pid} has ${sessions.size} sessions`;
  if (verb === 'get' && sectionId) return sessions.get(sectionId) ?? 'no such session';
  if (verb !== 'put' || !sectionId || !value) return 'expected: status, get ID, or put ID VALUE';
  if (sessions.has(sectionId)) await checkpoint.sectionOverwrite(sectionId, value);
  else await checkpoint.sectionCreate({ sectionId }, value);
  await changes.caughtUp();
  return 'stored';
}

/** The queue is busy until the cluster has noticed that its previous reader is gone. */
async function openQueue(): Promise<MsgQueue> {
  for (; ; await setTimeout(10)) {
    const opened = await msg.queueOpen(NAME, QUEUE, OpenFlags.CREATE, SA_TIME_END).catch(ignore('BUSY'));
    if (opened !== undefined) return opened;
  }
}

/** Answers requests until the queue is closed, which ends a waiting `messageGet`. */
async function serve(from: MsgQueue): Promise<void> {
  for (;;) {
    const got = await from.messageGet(SA_TIME_END).catch(ignore('BAD_HANDLE'));
    if (got === undefined) return;
    const data = await answer(text(got.message.data)).catch((error: Error) => error.message);
    // The client may have stopped waiting.
    await msg.messageReply({ data }, got.senderId, SA_TIME_END).catch(() => undefined);
  }
}

function ignore(name: string): (error: SaError) => undefined {
  return (error) => {
    if (error.spec !== `SA_AIS_ERR_${name}`) throw error;
    return undefined;
  };
}

const began = performance.now();
void follow();
await changes.caughtUp();
console.log(`has loaded ${sessions.size} sessions in ${Math.round(performance.now() - began)} ms`);

let queue: MsgQueue | undefined;
let serving: Promise<void> | undefined;
await runComponent({
  standby: () => console.log('stands by'),
  active: async () => {
    if (queue !== undefined) return;
    queue = await openQueue();
    await changes.caughtUp();
    serving = serve(queue);
    console.log('is active');
  },
  release: async () => {
    await queue?.close();
    await serving;
    queue = undefined;
  },
});
