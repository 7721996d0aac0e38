import { printable } from '../../../base/printable.js';
import { openCpg, type CpgEvent, type CpgMember, type CpgMemberChange } from '../client/index.js';
import type { CommandIo } from '../../../client/command/command-io.js';
import { failed, followService, type DaemonChoice } from '../../../client/command/context.js';
import { plainJson } from '../../../base/plain-json.js';
import type { CountOption, JsonOption } from '../../../client/command/options.js';

/** CPG has no limit, but input without line ends is probably no text, and must not fill the memory. */
const MAX_LINE_BYTES = 64 * 2 ** 20;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Joins the group, multicasts each text, and leaves when this node has delivered the last. Resolves to their number. */
export async function send(
  choice: DaemonChoice,
  group: string,
  texts: Iterable<string> | AsyncIterable<string>,
  safe: boolean,
): Promise<number> {
  return await followService(choice, openCpg, async (client) => {
    await client.join(group);
    let count = 0;
    for await (const text of texts) {
      await client.multicast(encoder.encode(text), { safe });
      count++;
    }
    await client.leave();
    return count;
  });
}

/** Reads only as fast as the lines are taken. Rejects with a CommandError. */
export async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let open: Uint8Array[] = [];
  let length = 0;
  const take = (): string[] => {
    const lines = Buffer.concat(open)
      .toString()
      .split(/\r\n?|\n/);
    [open, length] = [[], 0];
    return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
  };
  for await (const chunk of input) {
    const end = chunk.lastIndexOf(0x0a) + 1;
    if (end > 0) {
      open.push(chunk.subarray(0, end));
      yield* take();
    }
    open.push(chunk.subarray(end));
    if ((length += chunk.length - end) > MAX_LINE_BYTES)
      throw failed(
        `a line of the input exceeds ${MAX_LINE_BYTES / 2 ** 20} MiB, and only those before it were sent: split it`,
      );
  }
  yield* take();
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
