import type { LoggerOf, Severity } from '../../base/logger.js';
import { subsystemKey } from '../../base/subsystems.js';
import type { LoggingConfig } from '../../daemon/config/model.js';
import { rankOf } from '../../base/log-line.js';
import { effectiveRank } from '../../daemon/log/logging.js';

/**
 * The loggers of a replayed node. They apply the recorded node's log file priority and debug settings, whether or not it had a log
 * file.
 */
export function recordedLog(
  logging: () => LoggingConfig,
  write: (rank: number, subsystem: string, text: string) => void,
): LoggerOf {
  return (subsystem) => {
    const shown = (severity: Severity): boolean => {
      const all = logging();
      const settings = all.subsystems.get(subsystemKey(subsystem)) ?? all;
      return rankOf(severity) <= effectiveRank(settings, settings.logfilePriority);
    };
    return {
      enabled: shown,
      log: (severity, text) => {
        if (shown(severity)) write(rankOf(severity), subsystem, text);
      },
    };
  };
}
