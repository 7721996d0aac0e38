import type { ClusterElement } from 'chorale/sdk/engine';
import { loggingOf } from './logging.js';
import { nodeCalled, nodesOf } from './node-name.js';
import { attributeOf, valuesOf } from './query.js';
import type { Language, Mode } from './query.js';

/**
 * What the C library (native/ccs) asks, in words, and what follows `ok` in the answer:
 *
 *     version                        config_version
 *     get LANGUAGE QUERY             the value
 *     list LANGUAGE QUERY PLACE      a value, and the place for the next request; at first it is empty
 *     node NAME                      the name that this node has in cluster.conf
 *     names                          all names of all nodes, after each the one that its node has in cluster.conf
 *     logging DAEMON DEBUG MODE FACILITY SYSLOG_PRIORITY FILE_PRIORITY FILE
 *                                    the last six, as they are to be
 *
 * Another answer is the name of an errno: ENODATA where there is no configuration, EINVAL for a query that leads to nothing.
 * Throws an Error that says what is wrong with a request that cannot be understood.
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
  if (!isLanguage(language)) throw new Error(`"${language}" is no language of queries: simple and xpath are`);
  const values = valuesOf(root, query, { language, mode });
  if (values === undefined) throw new Error(`the query ${query} is not understood: see docs/operating/cman/ccs.md`);
  return values;
}

function isLanguage(word: string | undefined): word is Language {
  return word === 'simple' || word === 'xpath';
}

/** A list begins again when the configuration has changed, as its places mean others then. */
function placeAfter(place = '', version: string): number {
  const [, next, then] = /^(\d+) (.*)$/s.exec(place) ?? [];
  return then === version ? Number(next) : 0;
}

function logging(root: ClusterElement, [daemon, ...own]: readonly string[]): readonly string[] {
  const [file] = own.slice(5);
  const numbers = own.slice(0, 5).map(Number);
  if (file === undefined || !numbers.every(Number.isInteger)) {
    throw new Error(`the logging of "${daemon}" is asked for without the settings that it has`);
  }
  const [debug, mode, facility, syslogPriority, filePriority] = numbers;
  const settings = { debug: debug !== 0, mode, facility, syslogPriority, filePriority, file };
  const next = loggingOf(root, daemon, settings);
  return [Number(next.debug), next.mode, next.facility, next.syslogPriority, next.filePriority, next.file].map(String);
}
