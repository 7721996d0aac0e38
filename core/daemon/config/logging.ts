import { resolve } from 'node:path';
import { subsystemKey } from '../../base/subsystems.js';
import { readFields } from './directive-fields.js';
import { LOG_FORMAT, LOG_TARGETS, type PRIORITIES } from '../../base/directives/logging.js';
import { nearest } from '../../base/nearest.js';
import type { Severity } from '../../base/logger.js';
import type { Report } from './errors.js';
import type { LoggingConfig, LogTargets } from './model.js';
import type { ConfigStore } from './store.js';

/** Subsystems of Corosync. */
const SUBSYSTEMS = [
  ...['MAIN', 'SERV', 'APIDEF', 'TOTEM', 'KNET', 'QB', 'SYNC', 'QUORUM', 'VOTEQ', 'YKD'],
  ...['CMAP', 'CFG', 'CPG', 'MON', 'WD', 'PLOAD'],
] as const;

/**
 * The logging section, with the settings of each subsystem completed.
 * @param workingDirectory the base for relative log file paths
 */
export function loggingOf(store: ConfigStore, workingDirectory: string, report: Report): LoggingConfig {
  const top = targetsAt(store, 'logging', {}, workingDirectory);
  warnNoLogfile(store, 'logging', top, report);
  const subsystems = new Map<string, LogTargets>();
  for (const { entry, origin } of store.under('logging.logger_subsys.')) {
    const name = /^logging\.logger_subsys\.([^.]+)\.subsys$/.exec(entry.path)?.[1];
    if (name === undefined) continue;
    const path = `logging.logger_subsys.${name}`;
    const key = subsystemKey(name);
    const at = { origin, key: 'logging.logger_subsys.subsys', value: name };
    if (name.toUpperCase() === key && name !== key) {
      report.warn(at, `is not "${key}" for Corosync; write names of subsystems in capitals`);
    }
    if (name !== key && store.has(`logging.logger_subsys.${key}.subsys`)) continue;
    // Corosync turns debug off for a subsystem whose section does not set it, regardless of the top level.
    const targets = targetsAt(store, path, { ...top, debug: 'off' }, workingDirectory);
    warnNoLogfile(store, path, targets, report);
    subsystems.set(key, targets);
    const similar = nearest(key, SUBSYSTEMS, key.length < 5 ? 1 : 2);
    if (similar !== undefined && similar !== key) {
      report.warn(at, `has an effect only if a plugin has this name; did you mean "${similar}"?`);
    }
  }
  return {
    ...top,
    ...readFields(LOG_FORMAT, store, 'logging'),
    subsystems,
  };
}

function targetsAt(
  store: ConfigStore,
  path: string,
  inherited: Partial<LogTargets>,
  workingDirectory: string,
): LogTargets {
  const { logfilePriority, syslogPriority, ...fields } = readFields(LOG_TARGETS, store, path, inherited);
  const logfile = store.string(`${path}.logfile`);
  return {
    ...inherited,
    ...fields,
    ...(logfile === undefined || logfile === '' ? {} : { logfile: resolve(workingDirectory, logfile) }),
    logfilePriority: severityOf(logfilePriority),
    syslogPriority: severityOf(syslogPriority),
  };
}

const severityOf = (word: (typeof PRIORITIES)[number]): Severity => (word === 'err' ? 'error' : word);

function warnNoLogfile(store: ConfigStore, path: string, targets: LogTargets, report: Report): void {
  const stored = store.find(`${path}.to_logfile`) ?? store.find(`${path}.to_file`);
  if (stored === undefined || !targets.toLogfile || targets.logfile !== undefined) return;
  report.warn(store.placeOf(stored.entry.path), 'has no effect without "logfile: PATH"');
}
