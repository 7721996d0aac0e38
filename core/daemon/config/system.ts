import { resolve } from 'node:path';
import type { StandardDirs } from '../../base/standard-dirs.js';
import { readFields } from './directive-fields.js';
import { SYSTEM_DIRECTIVES } from '../../base/directives/system.js';
import { httpOf } from './http.js';
import { parseInteger } from './values.js';
import type { Environment } from './environment.js';
import type { Report } from './errors.js';
import type { ClusterConfig, SystemConfig } from './model.js';
import type { ConfigStore } from './store.js';

const STANDARD_DIRS: StandardDirs = { chorale: '/var/lib/chorale', corosync: '/var/lib/corosync' };
const RUN_NAME = 'choraled';
const RECORDING = 'flight-recorder';
const INSTANCE = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$/;

type Directories = Pick<SystemConfig, 'stateDir' | 'standardDirs'>;

/** The directories of a node whose configuration names none. */
export function defaultDirectories(instance: string | undefined, environment: Environment): Directories {
  const { stateHome } = environment;
  if (instance !== undefined && stateHome !== undefined) return { stateDir: `${stateHome}/${instance}` };
  const below = instance === undefined ? '' : `/${instance}`;
  const standardDirs = { chorale: STANDARD_DIRS.chorale + below, corosync: STANDARD_DIRS.corosync + below };
  return { stateDir: environment.locateState?.(standardDirs) ?? standardDirs.chorale, standardDirs };
}

/** The configuration of a node whose state has moved. */
export function withStateDir(config: ClusterConfig, stateDir: string): ClusterConfig {
  const { system, entries } = config;
  const file = recordingOf(entries.find(({ path }) => path === 'system.flight_recorder')?.value.toString(), stateDir);
  const flightRecorder = file === undefined ? undefined : { ...system.flightRecorder!, file };
  return { ...config, system: { ...system, stateDir, ...(flightRecorder && { flightRecorder }) } };
}

/** Reads and checks the system section. */
export function systemOf(store: ConfigStore, environment: Environment, report: Report): SystemConfig {
  const instance = environment.instance ?? store.string('system.instance');
  if (instance !== undefined && !INSTANCE.test(instance)) {
    const at = store.placeOf('system.instance', { file: 'command line', line: 0 });
    const text = 'must be 1 to 32 letters, digits, dots, dashes or underscores, the first a letter or digit';
    report.problem('parse', { ...at, value: instance }, text);
  }
  const stateDir = store.string('system.state_dir');
  const priority = priorityOf(store, report);
  const directories: Directories =
    stateDir === undefined
      ? defaultDirectories(instance, environment)
      : { stateDir: resolve(environment.workingDirectory, stateDir) };
  const { recordingBytes, ...fields } = readFields(SYSTEM_DIRECTIVES, store, 'system');
  const file = recordingOf(store.string('system.flight_recorder'), directories.stateDir);
  const ipcAllQueuesBytes = store.number('system.ipc_queue_total');
  const http = httpOf(store, environment.workingDirectory, report);
  return {
    ...fields,
    ...(ipcAllQueuesBytes !== undefined && { ipcAllQueuesBytes }),
    ...(instance === undefined ? {} : { instance }),
    runName: instance === undefined ? RUN_NAME : `${RUN_NAME}-${instance}`,
    ...directories,
    ...(file === undefined ? {} : { flightRecorder: { file, limitBytes: recordingBytes } }),
    ...(priority === undefined ? {} : { priority }),
    ...(http === undefined ? {} : { http }),
  };
}

/** The recording's path; a relative one is resolved against the state directory. */
function recordingOf(word: string | undefined, stateDir: string): string | undefined {
  return word === undefined || word === 'no' ? undefined : resolve(stateDir, word === 'yes' ? RECORDING : word);
}

function priorityOf(store: ConfigStore, report: Report): number | 'min' | 'max' | undefined {
  const value = store.string('system.priority');
  if (value === undefined || value === 'min' || value === 'max') return value;
  const number = parseInteger(value);
  if (number === undefined || number < -2147483648n || number > 2147483647n) {
    const at = store.placeOf('system.priority');
    report.problem('totem', at, 'must be "max", "min" or a nice value, -20 (most urgent) to 19');
    return undefined;
  }
  return Number(number);
}
