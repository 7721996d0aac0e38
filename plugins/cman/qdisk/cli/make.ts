import { hostname } from 'node:os';
import {
  CommandError,
  CommandExit,
  SectorDevice,
  done,
  messageOf,
  type CommandIo,
  type JsonOption,
} from 'chorale/sdk/cli';
import { contentOf, makeDisk } from '../index.js';

export interface MakeOptions extends JsonOption {
  readonly force?: true;
}

/** `chorale qdisk make`. */
export async function makeQuorumDisk(
  path: string,
  label: string,
  { force, json }: MakeOptions,
  io: CommandIo,
): Promise<void> {
  let content: string | undefined;
  try {
    await using device = await SectorDevice.open(path, { write: true, alone: true });
    content = await contentOf(device);
    if (content === undefined || force) {
      await makeDisk(device, { label, host: hostname(), created: Math.floor(Date.now() / 1000) });
    }
  } catch (error) {
    throw new CommandError(CommandExit.FAILED, `${path} cannot be made a quorum disk: ${messageOf(error)}`);
  }
  if (content !== undefined && !force) {
    const text = `${path} holds ${content}, and was not touched: name another device, or overwrite it with --force`;
    throw new CommandError(CommandExit.FAILED, text);
  }
  done(io, { ...(json && { json }) }, `${path} is the quorum disk "${label}"`, { device: path, label });
}
