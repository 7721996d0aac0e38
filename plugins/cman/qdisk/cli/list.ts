import { CommandExit, duration, show, tableLines, type CommandIo, type Finish, type JsonOption } from 'chorale/sdk/cli';
import { DiskState, stateName, type Damage, type NodeBlock } from '../index.js';
import { findDisks, probeDevice, type FoundDisk } from './find.js';

/** A node that has not written for longer has stopped, whatever its last state was. */
const SILENT_MS = 60_000;

const COLUMNS = ['device', 'label', 'made', 'host', 'nodes'].map((title) => ({ title }));

/** `chorale qdisk list`. */
export async function listDisks(
  devices: readonly string[],
  json: JsonOption,
  io: CommandIo,
  finish: Finish,
): Promise<void> {
  const disks: FoundDisk[] = [];
  if (devices.length === 0) disks.push(...(await findDisks()));
  for (const path of devices) {
    const found = await probeDevice(path);
    if (typeof found === 'string') {
      io.err(`chorale: ${path} is not a quorum disk: ${found}`);
      finish(CommandExit.FAILED);
    } else {
      disks.push(found);
    }
  }
  if (devices.length === 0 && disks.length === 0) io.err('no block device of this machine has a quorum disk');
  show(io, json, disks.map(diskData), () => tableLines(COLUMNS, disks.map(row), io.style).join('\n'));
}

function diskData({ blocks, created, ...disk }: FoundDisk): unknown {
  return { ...disk, createdMs: created * 1000, nodes: blocks.map(nodeData) };
}

function nodeData(block: NodeBlock | Damage, index: number): unknown {
  const nodeId = index + 1;
  if (typeof block === 'string') return { nodeId, problem: `it ${block}` };
  const { state, writer, time, visible, quorate } = block;
  return { nodeId, state: stateName(state).toLowerCase(), writer, writtenMs: time * 1000, visible, quorate };
}

function row({ device, label, created, host, blocks }: FoundDisk): string[] {
  const nodes = blocks.map(nodeText).filter((text) => text !== undefined);
  const date = new Date(created * 1000).toISOString().slice(0, 10);
  return [device, label, date, host, nodes.join(', ') || 'none'];
}

/** Undefined if the node does not use the disk. */
function nodeText(block: NodeBlock | Damage, index: number): string | undefined {
  const node = index + 1;
  if (typeof block === 'string') return `${node} ${block}`;
  if (block.state === DiskState.NONE) return undefined;
  const silence = Date.now() - block.time * 1000;
  const since = silence > SILENT_MS ? ` ${duration(silence)} ago` : '';
  return `${node} ${stateName(block.state).toLowerCase()}${since}`;
}
