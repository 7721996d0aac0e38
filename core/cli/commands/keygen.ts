import { existsSync } from 'node:fs';
import { link, mkdir, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { messageOf } from '../../base/errors.js';
import { parseNodeIds, type NodeIds } from '../../base/node-ids.js';
import { satelliteKey } from '../../base/satellite-keys.js';
import { createFile, replaceFile } from '../../platform/durable-file.js';
import { KeyFile } from '../../platform/key-file.js';
import {
  isStandardOutput,
  isTerminal,
  namedFile,
  regularPath,
  writeStream,
  statIfPresent,
  type NamedFile,
  type Stream,
} from '../../platform/named-file.js';
import { MASTER_FILE, readMaster } from '../../daemon/config/satellite-keys.js';
import { sodiumCipher } from '../../platform/sodium-cipher.js';
import { failed, type CommandError } from '../../client/command/context.js';
import { between, done, withJson, type JsonOption } from '../../client/command/options.js';
import type { CommandFamily } from '../../client/command/command-io.js';

/** Corosync's default key file. */
const DEFAULT_KEY_FILE = '/etc/corosync/authkey';

/** Key sizes in bytes, as in corosync-keygen. */
const DEFAULT_SIZE = 256;
const MIN_SIZE = 128;
const MAX_SIZE = 4096;
const KEY_MODE = 0o400;

/** Anyone who can read a satellite's key can impersonate that satellite. */
const SATELLITE_KEY_MODE = 0o600;
/** Per invocation. */
const MAX_SATELLITES = 10_000;
/** Lets the file system commit several keys together. */
const PARALLEL_WRITES = 64;

interface KeygenOptions extends JsonOption {
  readonly keyFile: string;
  readonly size: number;
  readonly force?: true;
  readonly satellites?: readonly [first: number, last: number];
  readonly out: string;
}

/** `chorale keygen`, the equivalent of corosync-keygen. It needs no daemon. */
export const keygenFamily: CommandFamily = (program, { io }) => {
  const command = withJson(
    program
      .command('keygen')
      .summary('generate the key of an encrypted cluster')
      .description(
        'Generates the shared secret key for a cluster that uses crypto_cipher and crypto_hash, like corosync-keygen: random ' +
          'bytes in a file that only its owner can read. Copy it to every node, with the same owner and mode 0400. Corosync ' +
          'reads the same format.',
      )
      .option('-k, --key-file <file>', 'the file to write, or - for standard output', DEFAULT_KEY_FILE)
      .option(
        '-s, --size <bytes>',
        `${MIN_SIZE} to ${MAX_SIZE}`,
        between(MIN_SIZE, MAX_SIZE, `A key has ${MIN_SIZE} to ${MAX_SIZE} bytes.`),
        DEFAULT_SIZE,
      )
      .option('-f, --force', 'replace an existing key, and keep it as FILE.previous')
      .option(
        '--satellites <ids>',
        `derive the keys of these satellites (1001, or 1001-1100) from the master key in ${MASTER_FILE} or --key-file`,
        nodeIds,
      )
      .option('--out <dir>', 'the directory for the satellite keys, satellite-ID.key', '.'),
  ).action(async (options: KeygenOptions) => {
    if (options.satellites !== undefined) {
      if (options.out === '-') throw failed('each satellite gets a file of its own: name a directory with --out');
      const isNamed = command.getOptionValueSource('keyFile') !== 'default';
      const master = resolve(isNamed ? options.keyFile : MASTER_FILE);
      const files = await writeSatelliteKeys(master, options.satellites, resolve(options.out), options.force === true);
      const what =
        files.length === 1
          ? `the satellite key is in ${files[0]}`
          : `${files.length} keys are in ${resolve(options.out)}`;
      done(io, options, `${what}; give each satellite its own, and delete them here`, { files });
      return;
    }
    const target = targetOf(options.keyFile);
    if (target.kind !== 'file') {
      await sendKey(target, options.size);
      const output = isStandardOutput(target) ? { ...io, out: io.err } : io;
      return done(output, options, `wrote a key of ${options.size} bytes`, {
        file: options.keyFile,
        bytes: options.size,
      });
    }
    const file = resolve(options.keyFile);
    await writeKey(resolve(target.path), options.size, options.force === true);
    done(io, options, `a key of ${options.size} bytes is in ${file}; copy it to every node`, {
      file,
      bytes: options.size,
    });
  });
};

function targetOf(name: string): NamedFile {
  try {
    return namedFile(name, 1);
  } catch (error) {
    throw unwritable(error, 'file with --key-file');
  }
}

async function sendKey(stream: Stream, size: number): Promise<void> {
  if (isTerminal(stream)) throw failed('a key is not written to a terminal: redirect the output, or name a file');
  const key = sodiumCipher.random(size);
  try {
    await writeStream(stream, [key]);
  } catch (error) {
    throw unwritable(error, 'file with --key-file');
  } finally {
    key.fill(0);
  }
}

/** Writes a new key with mode 0400. Throws a CommandError. */
async function writeKey(file: string, size: number, force: boolean): Promise<void> {
  if (!force && existsSync(file)) throw existing(file);
  const key = sodiumCipher.random(size);
  try {
    await mkdir(dirname(file), { recursive: true });
    if (!force) return await createFile(file, key, { mode: KEY_MODE });
    if (statIfPresent(file) !== undefined) {
      const { previous } = new KeyFile(file);
      await rm(previous, { force: true });
      await link(file, previous);
    }
    await replaceFile(file, key, { temporary: temporaryOf(file), mode: KEY_MODE });
  } catch (error) {
    throw unwritable(error, 'file with --key-file');
  } finally {
    key.fill(0);
  }
}

/** Writes the keys of a range of satellite node ids. */
async function writeSatelliteKeys(
  masterFile: string,
  [first, last]: readonly [number, number],
  directory: string,
  force: boolean,
): Promise<string[]> {
  const master = readMaster(sodiumCipher, masterFile, 'the key of the ring nodes');
  const ids = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  const files = ids.map((nodeId) => join(directory, `satellite-${nodeId}.key`));
  const known = force ? undefined : files.find((file) => existsSync(file));
  if (known !== undefined) throw existing(known, '--out');
  const write = (file: string, nodeId: number): Promise<void> =>
    replaceFile(file, satelliteKey(sodiumCipher, master, nodeId), {
      temporary: temporaryOf(file),
      mode: SATELLITE_KEY_MODE,
    });
  try {
    await mkdir(directory, { recursive: true });
    for (let from = 0; from < files.length; from += PARALLEL_WRITES)
      await Promise.all(
        files.slice(from, from + PARALLEL_WRITES).map((file, at) => write(regularPath(file), ids[from + at]!)),
      );
  } catch (error) {
    throw unwritable(error, 'directory with --out');
  }
  return files;
}

const temporaryOf = (file: string): string => `${file}.${process.pid}`;

function unwritable(cause: unknown, alternative: string): CommandError {
  return failed(`the key cannot be written: ${messageOf(cause)}. Run as root, or name another ${alternative}`);
}

function existing(file: string, option = '--key-file'): CommandError {
  const text = `${file} exists and was not touched: name another with ${option}, or replace it with --force`;
  return failed(text);
}

function nodeIds(text: string): NodeIds {
  const range = parseNodeIds(text);
  if (range === undefined) {
    throw new InvalidArgumentError('Give the node id of a satellite, or the first and last of several: 1001-1100.');
  }
  if (range[1] - range[0] >= MAX_SATELLITES) throw new InvalidArgumentError(`Give ${MAX_SATELLITES} at most.`);
  return range;
}
