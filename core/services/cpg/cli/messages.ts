import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { printable } from '../../../base/printable.js';
import { openCpg, type CpgEvent, type CpgMember, type CpgMemberChange } from '../client/index.js';
import type { CommandIo } from '../../../client/command/command-io.js';
import { followService, type DaemonChoice } from '../../../client/command/context.js';
import { plainJson } from '../../../base/plain-json.js';
import type { CountOption, JsonOption } from '../../../client/command/options.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Joins the group, multicasts each text, and leaves when this node has delivered the last. */
export async function send(
  choice: DaemonChoice,
  group: string,
  texts: readonly string[],
  safe: boolean,
): Promise<void> {
  await followService(choice, openCpg, async (client) => {
    await client.join(group);
    for (const text of texts) await client.multicast(encoder.encode(text), { safe });
    await client.leave();
  });
}

export async function linesOf(input: AsyncIterable<Uint8Array>): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of createInterface({ input: Readable.from(input) })) lines.push(line);
  return lines;
}

/** Joins the group and prints one line per event. Ctrl-C leaves the group gracefully. */
export async function listen(
  choice: DaemonChoice,
  group: string,
  options: JsonOption & CountOption,
  io: CommandIo,
): Promise<void> {
  const stop = io.untilInterrupted();
  await followService(choice, openCpg, async (client) => {
    const events = client.events();
    const leave = (): void => void client.leave().then(() => events.return?.());
    await client.join(group);
    if (stop.aborted) return;
    stop.addEventListener('abort', leave, { once: true });
    let messages = 0;
    for await (const event of events) {
      io.out(options.json ? plainJson(plainEvent(event)) : eventText(event));
      if (event.kind === 'message' && ++messages === options.count) break;
    }
    stop.removeEventListener('abort', leave);
    if (!stop.aborted) await client.leave();
  });
}

function eventText(event: CpgEvent): string {
  switch (event.kind) {
    case 'message':
      return `${name(event.sender)}: ${printable(decoder.decode(event.data))}`;
    case 'membership': {
      const changes = [...event.joined, ...event.left].map((change) => `${name(change)} ${happened(change)}`);
      return `-- ${changes.join(', ')}; members ${event.members.map(name).join(' ') || 'none'}`;
    }
    case 'ring':
      return `-- the ring has nodes ${event.members.join(' ')}`;
  }
}

function plainEvent(event: CpgEvent): unknown {
  return event.kind === 'message'
    ? { kind: event.kind, sender: event.sender, text: decoder.decode(event.data), bytes: event.data.length }
    : event;
}

function happened({ reason }: CpgMemberChange): string {
  const verb = reason === 'join' || reason === 'node up' ? 'joined' : 'left';
  return reason === 'join' || reason === 'leave' ? verb : `${verb} (${reason})`;
}

function name({ nodeId, pid }: CpgMember): string {
  return `${nodeId}.${pid}`;
}
