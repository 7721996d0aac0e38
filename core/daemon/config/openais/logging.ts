import type { Section } from '../directive-tree.js';
import { sectionsAt } from '../syntax/tree.js';
import { lineIn, remove, type Translation } from './translation.js';

const RENAMED = { ident: 'subsys', to_file: 'to_logfile', syslog_level: 'syslog_priority' };

export function translateLogging(file: Translation): void {
  const logging = file.section('logging');
  const loggers = sectionsAt(logging, 'logger');
  remove(logging, 'logger');
  for (const logger of loggers) logging.items.push({ ...logger, name: 'logger_subsys' });
  for (const one of [logging, ...sectionsAt(logging, 'logger_subsys')]) renameKeys(one);
}

function renameKeys(parent: Section): void {
  for (const [old, key] of Object.entries(RENAMED)) {
    const line = lineIn(parent, old);
    if (line !== undefined && lineIn(parent, key) === undefined) parent.items.push({ ...line, key });
  }
  remove(parent, ...Object.keys(RENAMED));
}
