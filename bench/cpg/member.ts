/**
 * One member of a closed process group, using `chorale/cpg`: `member.js ME MEMBERS`. Reads one command per line and replies with a
 * line of JSON. `F SIZE SENDERS START WARM SECONDS` floods (SENDERS is a bit mask of members, START in seconds since 1970), `P SIZE
 * SENDER WARM COUNT` pings, and `Q` quits.
 */
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { openCpg, type CpgMessageEvent } from '../../core/services/cpg/client/index.js';

const FLOOD = 0;
const LAST = 1;
const PING = 2;
/** A member that does not receive the end of a flood within this time has lost a message. */
const TIMEOUT_MS = 15_000;

const me = Number(process.argv[2]);
const wanted = Number(process.argv[3]);
const next = new Float64Array(16);
let received = 0;
let errors = 0;
let ends = 0;
let sequence = 0;
let heard: (() => void) | undefined;

const cpg = await openCpg();
const complete = new Promise<void>((resolve) => {
  cpg.listen((event) => {
    if (event.kind === 'message') delivered(event);
    else if (event.kind === 'membership' && event.members.length === wanted) resolve();
  });
});
await cpg.join('peers');
await complete;
console.log(JSON.stringify({ ready: me }));

function delivered({ data }: CpgMessageEvent): void {
  const from = data[1]!;
  const number = data[8]! + 256 * (data[9]! + 256 * (data[10]! + 256 * data[11]!));
  if (number !== next[from]) errors++;
  next[from] = number + 1;
  received++;
  if (data[0] === LAST) ends++;
  if (data[0] === LAST || (data[0] === PING && from === me)) heard?.();
}

function send(bytes: Uint8Array, kind: number): Promise<void> {
  bytes[0] = kind;
  bytes[1] = me;
  bytes[8] = sequence;
  bytes[9] = sequence >>> 8;
  bytes[10] = sequence >>> 16;
  bytes[11] = sequence >>> 24;
  sequence++;
  return cpg.multicast(bytes);
}

const untilTime = (seconds: number): Promise<void> => delay(Math.max(0, 1000 * seconds - Date.now()));

async function flood(size: number, senders: number, start: number, warm: number, seconds: number): Promise<object> {
  const sends = ((senders >> me) & 1) === 1;
  const from = start + warm;
  const to = from + seconds;
  ends = 0;
  const sending = sends ? sendUntil(new Uint8Array(size), start, to) : undefined;
  await untilTime(from);
  const [count, began, used] = [received, performance.now(), process.cpuUsage()];
  await untilTime(to);
  const [more, took, { user, system }] = [received - count, performance.now() - began, process.cpuUsage(used)];
  await sending;
  const deadline = performance.now() + TIMEOUT_MS;
  const all = senders.toString(2).replaceAll('0', '').length;
  while (ends < all && performance.now() < deadline) await delay(1);
  return {
    member: me,
    rate: Math.round((1000 * more) / took),
    cpu: Number(((user + system) / more).toFixed(2)),
    errors,
    drained: ends === all,
  };
}

async function sendUntil(bytes: Uint8Array, start: number, end: number): Promise<void> {
  await untilTime(start);
  while (Date.now() < 1000 * end + 20) {
    for (let i = 0; i < 64; i++) await send(bytes, FLOOD);
    // Read received messages between two batches.
    await new Promise(setImmediate);
  }
  await send(new Uint8Array(16), LAST);
}

async function ping(size: number, sender: number, warm: number, count: number): Promise<object> {
  if (sender !== me) return {};
  const bytes = new Uint8Array(size);
  const took: number[] = [];
  for (let i = 0; i < warm + count; i++) {
    const back = new Promise<void>((resolve) => (heard = resolve));
    const began = performance.now();
    await send(bytes, PING);
    await back;
    took.push(1000 * (performance.now() - began));
  }
  heard = undefined;
  const sorted = took.slice(warm).sort((a, b) => a - b);
  const at = (share: number): number => Number(sorted[Math.floor(share * count)]!.toFixed(1));
  return { member: me, p50: at(0.5), p99: at(0.99), errors };
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(' ');
  const [size = 0, who = 0, third = 0, fourth = 0, fifth = 0] = words.map(Number);
  if (command === 'Q') break;
  const result = command === 'F' ? await flood(size, who, third, fourth, fifth) : await ping(size, who, third, fourth);
  console.log(JSON.stringify(result));
}
cpg.close();
