import { readFileSync, readdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { pathOfSource } from '../../base/config-source-name.js';
import { toBytes } from '../../base/bytes.js';
import { getHeapStatistics } from 'node:v8';
import { attempt, messageOf } from '../../base/errors.js';
import type { Files } from '../../base/files.js';
import type { Machine } from '../../base/machine.js';
import type { Kept, Store } from '../../base/store.js';
import { decodeText } from '../../base/text-encoding.js';
import { fileWithoutPasswords } from '../config/masked-file.js';
import { lastTextOf } from '../config/sources/module.js';
import { decodeConfig } from '../../platform/text/decode.js';
import type { LinkStatistics, LinkStatus } from '../../totem/knet/status.js';
import { Handling } from '../../totem/knet/traffic.js';

/* Machine readings go through the node's store, so that the flight recorder captures them and a replay gets the same values. */

const PREFIX = 'machine.';
const EPOCH = 'machine.epoch';
const FILE = 'file.';
const FILE_PREFIX = PREFIX + FILE;
const DIRECTORY = 'directory.';
const VARIABLE = 'variable.';
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A store whose `machine.*` keys are read from the machine on each load. */
export class MachineStore implements Store {
  /** The last wall clock reading, cached because many messages read it within one millisecond. */
  private epochMs = -1;
  private epoch: Uint8Array = new Uint8Array(0);
  /** The configuration file; relative paths are resolved from its directory. */
  private readonly configuration: string;

  constructor(
    private readonly files: Store,
    private readonly machine: Machine,
    private readonly links: LinkReadings | undefined,
    /** The name of the configuration's source. */
    private readonly source: string,
  ) {
    this.configuration = pathOfSource(source);
  }

  load(key: string): Uint8Array | undefined {
    if (key === EPOCH) return this.readEpoch();
    if (!key.startsWith(PREFIX)) return this.files.load(key);
    const reading = this.read(key.slice(PREFIX.length));
    return reading === undefined ? undefined : encoder.encode(String(reading));
  }

  save(key: string, bytes: Uint8Array): void {
    if (key.startsWith(PREFIX)) throw new Error(`"${key}" is a read-only machine key and cannot be saved`);
    this.files.save(key, bytes);
  }

  kept(key: string): Kept {
    return this.files.kept?.(key) ?? 'yes';
  }

  /** A plugin that looks for its section reads the whole configuration file, with its passwords and its inline key. */
  withoutSecrets(key: string, bytes: Uint8Array): Uint8Array {
    if (!key.startsWith(FILE_PREFIX) || !this.isConfiguration(key.slice(FILE_PREFIX.length))) return bytes;
    const { text, ...rest } = JSON.parse(decoder.decode(bytes)) as FileReading;
    return text === undefined ? bytes : encoder.encode(JSON.stringify({ text: fileWithoutPasswords(text), ...rest }));
  }

  private isConfiguration(name: string): boolean {
    return name === this.configuration || resolve(dirname(this.configuration), name) === this.configuration;
  }

  private readEpoch(): Uint8Array {
    const epochMs = this.machine.epochMs();
    if (epochMs !== this.epochMs) this.epoch = toBytes(String(epochMs), EPOCH);
    this.epochMs = epochMs;
    return this.epoch;
  }

  private read(name: string): string | number | bigint | undefined {
    const { machine } = this;
    if (name === 'memory_used') return machine.memoryUsedPercent();
    if (name === 'load_15min') return machine.load15();
    if (name === 'monotonic') return machine.monotonicNs();
    if (name === 'links') return this.links && JSON.stringify(this.links.status);
    if (name === 'handling') return this.links && JSON.stringify(this.links.handling);
    if (name === 'heap') return getHeapStatistics().heap_size_limit;
    if (name === 'user') return machine.userId();
    if (name === 'configuration') return this.configuration;
    if (name.startsWith(VARIABLE)) return process.env[name.slice(VARIABLE.length)];
    if (name.startsWith(FILE)) return JSON.stringify(this.file(name.slice(FILE.length)));
    if (name.startsWith(DIRECTORY)) return JSON.stringify(this.directory(name.slice(DIRECTORY.length)));
    const [, nodeId, link] = /^link\.(\d+)\.(\d+)$/.exec(name) ?? [];
    if (link !== undefined) return JSON.stringify(this.links?.statistics(Number(nodeId), Number(link)));
    const program = /^process\.(\d+)$/.exec(name);
    return program ? machine.processName(Number(program[1])) : undefined;
  }

  private directory(name: string): string[] {
    return attempt(() => readdirSync(resolve(dirname(this.configuration), name))) ?? [];
  }

  private file(name: string): FileReading {
    const path = resolve(dirname(this.configuration), name);
    const provided = this.isConfiguration(name) ? lastTextOf(this.source) : undefined;
    if (provided !== undefined) return { text: provided };
    try {
      const bytes = readFileSync(path);
      const isConfiguration = this.isConfiguration(name);
      const text = isConfiguration ? decodeConfig(bytes) : decodeText(bytes);
      // In another file, the mark of UTF-8 alone does not count.
      const isTranscoded = isConfiguration ? bytes.toString() !== text : !bytes.toString().endsWith(text);
      return { text, ...(isTranscoded && { isTranscoded }) };
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return code === 'ENOENT' || code === 'ENOTDIR' ? {} : { problem: messageOf(error) };
    }
  }
}

interface FileReading {
  readonly text?: string;
  readonly isTranscoded?: true;
  readonly problem?: string;
}

/** Reads files through the node's store. */
export class StoredFiles implements Files {
  constructor(private readonly store: Store) {}

  get configuration(): string {
    return textOf(this.store, 'configuration') ?? '';
  }

  variable(name: string): string | undefined {
    return textOf(this.store, `${VARIABLE}${name}`);
  }

  list(directory: string): readonly string[] {
    return readingOf<string[]>(this.store, `${DIRECTORY}${directory}`) ?? [];
  }

  isTranscoded(path: string): boolean {
    return readingOf<FileReading>(this.store, `${FILE}${path}`)?.isTranscoded === true;
  }

  read(path: string): string | undefined {
    const { text, problem } = JSON.parse(textOf(this.store, `${FILE}${path}`) ?? '{}') as FileReading;
    if (problem !== undefined) throw new Error(problem);
    return text;
  }
}

export interface LinkReadings {
  readonly status: readonly LinkStatus[];
  readonly handling: Handling;
  /** Undefined where there is no such node or link. */
  statistics(nodeId: number, link: number): LinkStatistics | undefined;
}

/** Reads link status and statistics through the node's store. */
export function storedLinks(store: Store): LinkReadings {
  return {
    get status() {
      return readingOf<readonly LinkStatus[]>(store, 'links') ?? [];
    },
    get handling() {
      return readingOf<Handling>(store, 'handling') ?? new Handling();
    },
    statistics: (nodeId, link) => readingOf(store, `link.${nodeId}.${link}`),
  };
}

/** Reads the machine's state through the node's store. */
export function storedMachine(store: Store): Machine {
  return {
    memoryUsedPercent: () => readingOf(store, 'memory_used'),
    load15: () => readingOf(store, 'load_15min'),
    monotonicNs: () => BigInt(textOf(store, 'monotonic') ?? 0),
    epochMs: () => Number(textOf(store, 'epoch') ?? 0),
    userId: () => Number(textOf(store, 'user') ?? 0),
    processName: (pid) => textOf(store, `process.${pid}`) ?? '',
  };
}

function textOf(store: Store, name: string): string | undefined {
  const bytes = store.load(PREFIX + name);
  return bytes && decoder.decode(bytes);
}

function readingOf<Reading>(store: Store, name: string): Reading | undefined {
  const text = textOf(store, name);
  return text === undefined ? undefined : (JSON.parse(text) as Reading);
}
