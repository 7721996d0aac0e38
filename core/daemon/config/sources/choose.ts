import { resolve } from 'node:path';
import { isModuleSource, pathOfSource } from '../../../base/config-source-name.js';
import type { Environment } from '../environment.js';
import { LdapSource } from '../ldap/source.js';
import { FileSource } from './file.js';
import { JOIN_SCHEME, JoinSource } from './join.js';
import { moduleSourceAt } from './module.js';
import type { ConfigSource } from './source.js';

/** Selects the source for a name: an LDAP URL, a cluster to join without a file, a module, or a file. */
export function sourceOf(name: string, environment: Environment): ConfigSource {
  if (/^ldap[si]?:\/\//i.test(name)) return new LdapSource(name, environment);
  if (name.startsWith(JOIN_SCHEME)) return new JoinSource(name, environment);
  if (isModuleSource(name)) return moduleSourceAt(resolve(environment.workingDirectory, pathOfSource(name)));
  return new FileSource(resolve(environment.workingDirectory, name), environment);
}
