import type { LoggerOf } from '../../base/logger.js';
import { namesIn } from '../../base/node-list.js';

/** Gives each logger the names of the nodes. Every source of a line or a warning has a logger, so it needs no further dependency. */
export function namingLoggers(loggerOf: LoggerOf, nodes: Parameters<typeof namesIn>[0]): LoggerOf {
  const names = namesIn(nodes);
  return (subsystem) => {
    const logger = loggerOf(subsystem);
    return {
      enabled: logger.enabled.bind(logger),
      log: logger.log.bind(logger),
      ...(logger.logOfHandler && { logOfHandler: logger.logOfHandler.bind(logger) }),
      ...(logger.setDebug && { setDebug: logger.setDebug.bind(logger) }),
      ...names,
    };
  };
}
