import type { ClusterElement } from 'chorale/sdk/engine';
import { loggingOf } from './logging.js';
import { nodeCalled, nodesOf } from './node-name.js';
import { attributeOf, valuesOf, type Mode } from './query.js';

/**
 * The requests of the C library (native/ccs), and the strings that follow `ok` in each reply:
 *
 *     version                        config_version
 *     get LANGUAGE QUERY             the value
 *     list LANGUAGE QUERY PLACE      a value, and the PLACE for the next request; the first is empty
 *     node NAME                      the name that this node has in cluster.conf
 *     names                          every name and altname, each followed by its node's name
 *     logging DAEMON DEBUG MODE FACILITY SYSLOG_PRIORITY FILE_PRIORITY FILE
 *                                    the last six, with the configuration applied
 *
 * Any other reply is an errno name: ENODATA without a configuration, EINVAL for a query without a result.
 * Throws a descriptive Error for a malformed request.
 */
export function answerTo(
  [operation, ...words]: readonly string[],
  root: ClusterElement | undefined,
): readonly string[] {
  const version = root && attributeOf(root, 'config_version');
  if (root === undefined || version === undefined) return ['ENODATA'];
  switch (operation) {
    case 'version':
      return ['ok', version];
    case 'get':
      return found(queried(root, words, 'one')[0]);
    case 'list': {
      const place = placeAfter(words[2], version);
      return found(queried(root, words, 'list')[place], `${place + 1} ${version}`);
    }
    case 'node':
      return found(nodeCalled(root, words[0] ?? ''));
    case 'names':
      return ['ok', ...nodesOf(root).flatMap(({ name, others }) => [name, ...others].flatMap((one) => [one, name]))];
    case 'logging':
      return ['ok', ...logging(root, words)];
  }
  throw new Error(`there is no operation "${operation}": is libccs.so.3 of another version than the daemon?`);
}

function found(value: string | undefined, ...more: readonly string[]): readonly string[] {
  return value === undefined ? ['EINVAL'] : ['ok', value, ...more];
}

function queried(root: ClusterElement, [language, query = '']: readonly string[], mode: Mode): readonly string[] {
  if (language !== 'simple' && language !== 'xpath')
    throw new Error(`"${language}" is not a query language: use simple or xpath`);
  const values = valuesOf(root, query, { language, mode });
  if (values === undefined) throw new Error(`the query ${query} is not understood: see native/ccs/README.md`);
  return values;
}

/** A list restarts when the configuration has changed, because its positions are no longer valid. */
function placeAfter(place = '', version: string): number {
  const [, next, then] = /^(\d+) (.*)$/s.exec(place) ?? [];
  return then === version ? Number(next) : 0;
}

function logging(root: ClusterElement, [daemon, ...own]: readonly string[]): readonly string[] {
  const [file] = own.slice(5);
  const numbers = own.slice(0, 5).map(Number);
  if (file === undefined || !numbers.every(Number.isInteger)) {
    throw new Error(`the logging of "${daemon}" was requested without its current settings`);
  }
  const [debug, mode, facility, syslogPriority, filePriority] = numbers;
  const settings = { debug: debug !== 0, mode, facility, syslogPriority, filePriority, file };
  const next = loggingOf(root, daemon, settings);
  return [Number(next.debug), next.mode, next.facility, next.syslogPriority, next.filePriority, next.file].map(String);
}
