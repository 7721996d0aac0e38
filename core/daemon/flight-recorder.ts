import type { Logger } from '../base/logger.js';
import { CLUSTER_DOCUMENT_KEY } from '../base/cluster-document.js';
import type { ClusterConfig, ServiceConfig } from '../config/model.js';
import { nodeClock } from '../platform/node-clock.js';
import { messageOf } from '../base/errors.js';
import { FlightRecorder } from '../recorder/flight-recorder.js';
import { CONTROL_SERVICE } from '../protocol/control.js';
import type { NodeOptions } from '../node/node-options.js';
import type { OutsideEvent } from './capabilities/event-ports.js';
import type { KeyId } from '../services/cfg/index.js';
import type { FrameMemory } from '../net/frame-memory.js';
import { packageVersion } from '../platform/version.js';

/** What a replay needs to put the daemon's node together again. */
export interface DaemonComposition {
  readonly kind: 'choraled';
  readonly config: ClusterConfig;
  /** The key that the node started with. Missing in old recordings. */
  readonly key?: KeyId;
}

/** What the daemon does to its node, as a recording has it: the name of each command and its data. */
export interface DaemonCommands {
  /** A plugin is loaded that an operator named. */
  load: { readonly specifier: string };
  unload: { readonly service: string };
  /** With `specifier` its file is read again first. */
  restart: { readonly service: string; readonly specifier?: string };
  /** The version before is back, because the new one failed. */
  revert: { readonly service: string };
  /** A service asked what the configuration says: this, or nothing that can be read; `problem` says why the node cannot use it. */
  nextRead: { readonly config?: ClusterConfig; readonly problem?: string };
  /** A signal, or a command, asked for a reload. */
  reloadHere: null;
  /** The reload under way: the file is read and good; services change; the rest changes; it is done. */
  reloadKey: { readonly wanted: KeyId } | null;
  reloadParsed: null;
  reloadServices: {
    readonly gone: readonly ServiceConfig[];
    readonly added: readonly ServiceConfig[];
    /** Names of the services that go; missing in old recordings: those of `gone`. */
    readonly unloaded?: readonly string[];
  };
  reloadConfig: { readonly config: ClusterConfig };
  reloadFinished: { readonly error: number; readonly problem?: string };
  /** Packets have arrived with keys that this node does not send with. */
  keysSeen: { readonly wanted: KeyId; readonly seen: readonly KeyId[] };
  /** A process, or a socket, that a service engine has outside. */
  outside: OutsideEvent;
}

/** The configuration for a recording, with asterisks in place of an inline key: recordings end up in bug reports. */
export function withoutKey(config: ClusterConfig): ClusterConfig {
  const key = config.entries.find(({ path }) => path === 'totem.key')?.value;
  if (typeof key !== 'string' || key === '') return config;
  const text = '*'.repeat(key.length);
  const entries = config.entries.map((entry) => {
    if (entry.type !== 'str') return entry;
    if (entry.path === 'totem.key') return { ...entry, value: text };
    if (entry.path !== CLUSTER_DOCUMENT_KEY) return entry;
    return { ...entry, value: entry.value.replaceAll(JSON.stringify(key), JSON.stringify(text)) };
  });
  const isInline = config.totem.keySource !== undefined && 'text' in config.totem.keySource;
  return { ...config, entries, totem: { ...config.totem, ...(isInline && { keySource: { text } }) } };
}

/**
 * Opens the flight recorder that the configuration asks for. Without it the node runs all the same, so what is wrong with
 * its file is only logged.
 */
export function openFlightRecorder(
  config: ClusterConfig,
  key: KeyId,
  options: NodeOptions,
  frames: FrameMemory,
  log: Logger,
): FlightRecorder | undefined {
  const { flightRecorder } = config.system;
  if (flightRecorder === undefined) return undefined;
  const { file, limitBytes } = flightRecorder;
  const composition: DaemonComposition = { kind: 'choraled', config: withoutKey(config), key };
  try {
    const recorder = new FlightRecorder({
      file,
      limit: limitBytes,
      clock: nodeClock,
      frames,
      header: {
        version: packageVersion(),
        startedMs: Date.now(),
        options,
        outside: [CONTROL_SERVICE],
        composition,
      },
      stopped: (text) => log.log('warning', text),
    });
    process.once('exit', () => recorder.close());
    log.log(
      'notice',
      `the flight recorder writes to ${file}, up to ${limitBytes} bytes, with the contents of messages`,
    );
    return recorder;
  } catch (error) {
    const text = `${messageOf(error)}. Make its directory writable, or name another file in system.flight_recorder`;
    log.log('error', `the flight recorder cannot write ${file}: ${text}; the node runs without it`);
    return undefined;
  }
}
