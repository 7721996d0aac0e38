import { setTimeout } from 'node:timers/promises';
import { B_01_01, SA_TIME_ONE_MILLISECOND, SA_TIME_ONE_SECOND, type SaError } from 'chorale/sdk';
import { CreationFlags, MsgLibrary, OpenFlags, type Msg, type MsgQueue } from 'chorale/msg';
import { QUEUE } from './history.js';
import { now, restIfQuiet, served, write, type User } from './writing.js';

const AREA = 1_000_000;
const ATTRIBUTES = { creationFlags: CreationFlags.PERSISTENT, size: [AREA, AREA, AREA, AREA], retentionTime: 0n };
const SOON = 60n * SA_TIME_ONE_SECOND;
const SEND_EVERY_MS = 50;
/** One program reads at a time: how long it does so, at most, before it is another one's turn. */
const TURN_MS = 2000;
const PATIENCE = 200n * SA_TIME_ONE_MILLISECOND;
let messages = 0;

/** Sends to one queue. */
export const useQueueToSend = (user: User): Promise<void> => withHandle(user, send);

/** Reads that queue when no other program does. */
export const useQueueToRead = (user: User): Promise<void> => withHandle(user, read);

async function withHandle(user: User, use: (msg: Msg, user: User) => Promise<never>): Promise<void> {
  const msg = await new MsgLibrary(user.bindings).initialize({}, B_01_01);
  try {
    await use(msg, user);
  } finally {
    await msg.finalize();
  }
}

async function send(msg: Msg, user: User): Promise<never> {
  for (;;) {
    while (!user.quorum.holds) await setTimeout(SEND_EVERY_MS);
    await restIfQuiet(user, 'msg');
    const message = `${user.number}.${++messages}`;
    write({ is: 'put', at: now(), message, acknowledged: false });
    const { to, quorate } = await user.quorum.during(() => sent(msg, message));
    if (quorate) write({ is: 'put', at: to, message, acknowledged: true });
    await setTimeout(SEND_EVERY_MS);
  }
}

async function sent(msg: Msg, message: string): Promise<void> {
  for (;;) {
    const from = now();
    try {
      await msg.messageSend(QUEUE, { priority: 1, data: new TextEncoder().encode(message) }, SOON);
      served('msg', from);
      return;
    } catch (thrown) {
      // Nobody has read for long; or nobody has opened it yet.
      if (!['SA_AIS_ERR_QUEUE_FULL', 'SA_AIS_ERR_NOT_EXIST'].includes((thrown as SaError).spec)) throw thrown;
      await setTimeout(SEND_EVERY_MS);
    }
  }
}

async function read(msg: Msg, user: User): Promise<never> {
  for (;;) {
    const queue = user.quorum.holds ? await opened(msg) : undefined;
    if (queue !== undefined) {
      write({ is: 'reading', at: now(), open: true });
      try {
        await take(queue, user);
        await queue.close();
      } catch (thrown) {
        // A message may have been on its way, also to a call that had timed out.
        if ((thrown as SaError).spec === 'SA_AIS_ERR_LIBRARY') write({ is: 'left', at: now() });
        throw thrown;
      }
      write({ is: 'reading', at: now(), open: false });
    }
    await setTimeout(user.random.between(1, 100));
  }
}

/** Undefined if another program has it open. */
async function opened(msg: Msg): Promise<MsgQueue | undefined> {
  return msg.queueOpen(QUEUE, ATTRIBUTES, OpenFlags.CREATE, SOON).catch((thrown: SaError) => {
    if (thrown.spec !== 'SA_AIS_ERR_BUSY') throw thrown;
    return undefined;
  });
}

async function take(queue: MsgQueue, { quorum, random }: User): Promise<void> {
  const until = now() + random.between(100, TURN_MS);
  while (quorum.holds && now() < until) {
    try {
      const { value, to, quorate } = await quorum.during(() => queue.messageGet(PATIENCE));
      const message = new TextDecoder().decode(value.message.data);
      write({ is: 'got', at: to, message, again: value.redelivered === true, quorate });
    } catch (thrown) {
      if ((thrown as SaError).spec !== 'SA_AIS_ERR_TIMEOUT') throw thrown;
    }
  }
}
