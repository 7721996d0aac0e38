import { setTimeout } from 'node:timers/promises';
import { CpgClient, type CpgMember } from 'chorale/cpg';
import { nodeClock } from '../../../core/platform/node-clock.js';
import { connect } from '../../../core/client/connect.js';
import { now, restIfQuiet, served, write, type User } from './writing.js';

const GROUP = 'order';
const SEND_EVERY_MS = 30;
/** A program takes the same group again with each daemon: for the group it is another process then. */
const LIVES = 1000;
let life = 0;

const nameOf = ({ nodeId, pid }: CpgMember): string => `${nodeId}/${pid}`;

/** Sends numbered messages to the group, and writes down all that comes. */
export async function useGroup(user: User): Promise<void> {
  const pid = user.number * LIVES + ++life;
  const stay = nameOf({ nodeId: user.node, pid });
  const connection = await connect('cpg', { path: user.path });
  const client = new CpgClient(connection, { pid, clock: nodeClock });
  const sentAt: number[] = [];
  let over = false;
  void client.ended.then(() => (over = true));
  client.listen((event) => {
    const at = now();
    if (event.kind === 'membership') {
      const [members, joined, left] = [event.members, event.joined, event.left].map((list) => list.map(nameOf));
      write({ is: 'changed', at, stay, members: members!, joined: joined!, left: left! });
    } else if (event.kind === 'message') {
      const [from = '', number] = new TextDecoder().decode(event.data).split(' ');
      write({ is: 'seen', at, stay, from, number: Number(number) });
      if (from === stay) served('cpg', sentAt[Number(number)]!);
    }
  });
  try {
    await client.join(GROUP);
    write({ is: 'joined', at: now(), stay });
    for (let number = 1; !over; number++) {
      await restIfQuiet(user, 'cpg', () => !over);
      sentAt[number] = now();
      await client.multicast(new TextEncoder().encode(`${stay} ${number}`), { safe: user.random.chance(0.1) });
      write({ is: 'sent', at: now(), stay, number });
      await setTimeout(SEND_EVERY_MS);
    }
  } finally {
    write({ is: 'ended', at: now(), stay });
    client.close();
  }
}
