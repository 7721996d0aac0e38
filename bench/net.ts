/**
 * Measures a transport between two local processes: `npx tsx bench/net.ts [seconds]`. The default is udpu on loopback; see `--help`.
 * Prints one JSON line per run: frames per second with a window of unacknowledged frames, and the one-way latency of a small frame.
 */
import { Command, Option } from 'commander';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { openTransport } from '../core/totem/net/open-transport.js';
import type { FrameBatch, Transport } from '../core/totem/net/transport.js';
import { endOf } from '../core/platform/child-end.js';

const FRAME_BYTES = 1400;
/** Frames sent and not acknowledged; small enough for the receive buffer of an unprivileged process. */
const WINDOW = 128;
const ACK_EVERY = 32;
const SENDER = 1;
const RECEIVER = 2;
const PORT = 15405;
/** Milliseconds until an unanswered ping is retried: over RDMA, the nodes must first discover each other. */
const RETRY_MS = 20;

interface Settings {
  readonly transport: 'udpu' | 'iba';
  /** Two local addresses. */
  readonly addresses: readonly string[];
  readonly segmentation: boolean;
}

function open(nodeId: number, { addresses, ...settings }: Settings): Promise<Transport> {
  return openTransport({
    ...settings,
    nodeId,
    localAddress: addresses[nodeId - 1]!,
    port: PORT,
    peers: [SENDER, RECEIVER].map((id) => ({ nodeId: id, address: addresses[id - 1]! })),
    blockUnlistedIps: true,
    netmtu: 1500,
    downcheck: 1000,
  });
}

function release(transport: Transport, batch: FrameBatch): void {
  for (let i = 0; i < batch.count; i++) transport.frames.release(batch.frames[i]!);
}

/** Opens and waits until the interface is known to be up; then frames go to `receive`. */
function start(transport: Transport, receive: (batch: FrameBatch) => void): Promise<void> {
  const opened = new Promise<void>((resolve) => transport.open({ receive, interfaceChanged: () => resolve() }));
  transport.expect?.(2);
  return opened;
}

async function receiver(settings: Settings): Promise<void> {
  const transport = await open(RECEIVER, settings);
  const ack = transport.frames.allocate(64);
  const { view } = transport.frames;
  let frames = 0;
  let acknowledged = 0;
  await start(transport, (batch) => {
    release(transport, batch);
    // A small frame is a ping, which is echoed at once.
    if (batch.lengths[batch.count - 1]! < FRAME_BYTES) {
      frames = 0;
      acknowledged = 0;
    } else {
      frames += batch.count;
      if (frames - acknowledged < ACK_EVERY) return;
      acknowledged = frames;
    }
    view.setFloat64(transport.frames.offsetOf(ack), frames);
    transport.unicast(ack, 64, SENDER);
    transport.flush();
  });
  process.send!('ready');
  await once(process, 'disconnect');
  transport.close();
}

async function measureHop(transport: Transport, rounds: number, onAck: (ack: () => void) => void): Promise<number> {
  const ping = transport.frames.allocate(64);
  const send = (): void => {
    transport.unicast(ping, 64, RECEIVER);
    transport.flush();
  };
  const again = setInterval(send, RETRY_MS);
  await new Promise<void>((resolve) => {
    onAck(resolve);
    send();
  });
  clearInterval(again);
  let left = rounds;
  const begin = process.hrtime.bigint();
  await new Promise<void>((resolve) => {
    onAck(() => (--left === 0 ? resolve() : send()));
    send();
  });
  transport.frames.release(ping);
  return Number(process.hrtime.bigint() - begin) / 1000 / rounds / 2;
}

async function sender(seconds: number, settings: Settings): Promise<void> {
  const child = fork(fileURLToPath(import.meta.url), ['receiver', JSON.stringify(settings)]);
  await once(child, 'message');
  const transport = await open(SENDER, settings);
  let acknowledged = 0;
  let onAck = (): void => {};
  await start(transport, (batch) => {
    const { frames } = transport;
    acknowledged = frames.view.getFloat64(frames.offsetOf(batch.frames[batch.count - 1]!));
    release(transport, batch);
    onAck();
  });
  const hop = await measureHop(transport, 20000, (ack) => (onAck = ack));

  const frame = transport.frames.allocate(FRAME_BYTES);
  let sent = 0;
  acknowledged = 0;
  const fill = (): void => {
    while (sent - acknowledged < WINDOW) {
      transport.multicast(frame, FRAME_BYTES, false);
      sent++;
    }
    transport.flush();
  };
  const begin = process.hrtime.bigint();
  onAck = fill;
  fill();
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  onAck = () => {};
  const elapsed = Number(process.hrtime.bigint() - begin) / 1e9;
  const framesPerSecond = Math.round(acknowledged / elapsed);
  const lost = transport.counters['sendBufferFull'];
  console.log(
    JSON.stringify({
      bench: 'net',
      transport: settings.transport,
      segmentation: settings.segmentation,
      frameBytes: FRAME_BYTES,
      framesPerSecond,
      megabytesPerSecond: Math.round((framesPerSecond * FRAME_BYTES) / 1e6),
      hopMicroseconds: Number(hop.toFixed(1)),
      lost,
    }),
  );
  transport.close();
  child.disconnect();
  await endOf(child);
}

async function main(
  seconds: string,
  { addresses, ...options }: Omit<Settings, 'addresses'> & { addresses: string },
): Promise<void> {
  const settings = { ...options, addresses: addresses.split(',') };
  for (const segmentation of settings.transport === 'iba' ? [false] : [false, true]) {
    await sender(Number(seconds), { ...settings, segmentation });
  }
}

if (process.argv[2] === 'receiver') {
  await receiver(JSON.parse(process.argv[3]!) as Settings);
} else {
  await new Command('net')
    .description('Measure a transport alone, between two processes.')
    .argument('[seconds]', 'how long frames are sent', '3')
    .addOption(new Option('--transport <name>').choices(['udpu', 'iba']).default('udpu'))
    .option('--addresses <two>', 'local addresses; with iba, those of the RDMA adapter', '127.0.0.1,127.0.0.2')
    .action(main)
    .parseAsync();
}
