import { resolve } from 'node:path';
import { readFields } from './directives/fields.js';
import { SYSTEM_DIRECTIVES } from './directives/system.js';
import { httpOf } from './http.js';
import { parseInteger } from './values.js';
import type { Environment } from './environment.js';
import type { Report } from './errors.js';
import type { SystemConfig } from './model.js';
import type { ConfigStore } from './store.js';

const STATE_DIR = '/var/lib/corosync';
const RUN_NAME = 'choraled';
const RECORDING = 'flight-recorder';
const INSTANCE = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$/;

export function defaultStateDir(instance: string | undefined, { stateHome = STATE_DIR }: Environment): string {
  return instance === undefined ? STATE_DIR : `${stateHome}/${instance}`;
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
  const ownDir = defaultStateDir(instance, environment);
  const priority = priorityOf(store, report);
  const directory = stateDir === undefined ? ownDir : resolve(environment.workingDirectory, stateDir);
  const { recordingBytes, ...fields } = readFields(SYSTEM_DIRECTIVES, store, 'system');
  const file = recordingOf(store, directory);
  const ipcAllQueuesBytes = store.number('system.ipc_queue_total');
  const http = httpOf(store, environment.workingDirectory, report);
  return {
    ...fields,
    ...(ipcAllQueuesBytes !== undefined && { ipcAllQueuesBytes }),
    ...(instance === undefined ? {} : { instance }),
    runName: instance === undefined ? RUN_NAME : `${RUN_NAME}-${instance}`,
    stateDir: directory,
    ...(file === undefined ? {} : { flightRecorder: { file, limitBytes: recordingBytes } }),
    ...(priority === undefined ? {} : { priority }),
    ...(http === undefined ? {} : { http }),
  };
}

/** The recording's path; a relative one is resolved against the state directory. */
function recordingOf(store: ConfigStore, stateDir: string): string | undefined {
  const word = store.string('system.flight_recorder') ?? 'no';
  return word === 'no' ? undefined : resolve(stateDir, word === 'yes' ? RECORDING : word);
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
