import { readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { messageOf } from '../../../base/errors.js';
import type { Environment } from '../environment.js';

/** Debian's and Red Hat's. */
const SYSTEM_FILES = ['/etc/ldap/ldap.conf', '/etc/openldap/ldap.conf'];
const SETTINGS = ['TLS_CACERT', 'TLS_CACERTDIR'] as const;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * The certificates, in PEM, of the authorities that ldap.conf(5) names. The file in LDAPCONF overrides the system's, the variables
 * LDAPTLS_CACERT and LDAPTLS_CACERTDIR override both, and LDAPNOINIT turns all of them off.
 */
export async function ldapAuthorities(
  { variables = {}, workingDirectory }: Environment,
  warn: (setting: string, text: string) => void,
): Promise<string[]> {
  if (variables['LDAPNOINIT'] !== undefined) return [];
  const files = [...SYSTEM_FILES, variables['LDAPCONF'] ?? []].flat();
  const text = (await Promise.all(files.map((file) => textOrNothing(resolve(workingDirectory, file))))).join('\n');
  const certificates: string[] = [];
  for (const setting of SETTINGS) {
    const lines = [...text.matchAll(new RegExp(`^[ \\t]*${setting}[ \\t]+(\\S.*)$`, 'gim'))];
    const written = variables[`LDAP${setting}`] || lines.at(-1)?.[1]!.trim();
    if (!written) continue;
    const path = resolve(workingDirectory, written);
    try {
      const texts =
        setting === 'TLS_CACERT'
          ? [await readFile(path, 'latin1')]
          : await Promise.all((await readdir(path)).map((name) => textOrNothing(join(path, name))));
      certificates.push(...(texts.join('\n').match(CERTIFICATE) ?? []));
    } catch (error) {
      warn(setting, `cannot be read and is ignored (${messageOf(error)}); correct it in ldap.conf`);
    }
  }
  return certificates;
}

function textOrNothing(path: string): Promise<string> {
  return readFile(path, 'latin1').catch(() => '');
}
