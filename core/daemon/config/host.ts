import { execFile } from 'node:child_process';
import { promises as dns } from 'node:dns';
import { readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { homedir, hostname } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { domainToASCII } from 'node:url';
import { promisify } from 'node:util';
import { attempt } from '../../base/errors.js';
import { locateState } from '../../migrations/files/state-location.js';
import { blockingCall } from '../../platform/blocking-calls.js';
import { interfaceEntries } from '../../platform/interfaces.js';
import type { Environment, LocalAddress, NumericAddress } from './environment.js';

const run = promisify(execFile);
/** An LDAP server that does not answer must not hold up a start. */
const NSS_TIMEOUT_MS = 10_000;
const CIB = '/var/lib/pacemaker/cib/cib.xml';
const DAEMON_DIRECTORIES = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

/**
 * The real host.
 * @param instance names one of several nodes of this host, as `system.instance` does
 */
export function thisHost(instance?: string): Environment {
  return {
    ...(instance === undefined ? {} : { instance }),
    ...stateHome(),
    hostname: hostname(),
    workingDirectory: process.cwd(),
    variables: process.env,
    locateState: (dirs) => locateState(dirs).directory,
    findProgram,
    pacemakerConfiguration: () => readFile(CIB, 'utf8').catch(() => undefined),
    hasDirectory: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true,
    localAddresses,
    resolve: resolveName,
    reverse: reverseName,
    userId: (name, fallback) => lookUp('passwd', name, fallback),
    groupId: (name, fallback) => lookUp('group', name, fallback),
    isLocalName: async (kind, name) => (await idInFile(kind === 'uid' ? 'passwd' : 'group', name)) !== undefined,
  };
}

/** By the XDG base directory specification: $XDG_STATE_HOME, or ~/.local/state. */
function stateHome(): Pick<Environment, 'stateHome'> {
  if (process.getuid?.() === 0) return {};
  const named = process.env['XDG_STATE_HOME'];
  return { stateHome: join(named && isAbsolute(named) ? named : join(homedir(), '.local/state'), 'chorale') };
}

function findProgram(name: string): string | undefined {
  const directories = [...(process.env['PATH'] ?? '').split(':').filter(isAbsolute), ...DAEMON_DIRECTORIES];
  return directories.map((directory) => join(directory, name)).find((path) => attempt(() => statSync(path).isFile()));
}

function localAddresses(): readonly LocalAddress[] {
  return interfaceEntries()
    .sort((a, b) => Number(b.isUp) - Number(a.isUp) || Number(b.hasCarrier) - Number(a.hasCarrier))
    .flatMap(({ address, netmask, isUp, hasCarrier }): LocalAddress[] => {
      if (address === undefined) return [];
      const state = !isUp ? 'down' : hasCarrier ? undefined : 'no carrier';
      return [{ address, family: address.includes(':') ? 6 : 4, ...(netmask && { netmask }), ...(state && { state }) }];
    });
}

/** A lookup cannot be cancelled, and occupies a thread until it ends. Callers that have given up on one must not pile up more. */
const lookups = new Map<string, Promise<readonly NumericAddress[]>>();

function resolveName(name: string): Promise<readonly NumericAddress[]> {
  const lookup = lookups.get(name) ?? addressesOf(name).finally(() => lookups.delete(name));
  lookups.set(name, lookup);
  return lookup;
}

async function addressesOf(name: string): Promise<readonly NumericAddress[]> {
  try {
    const ascii = /^[ -~]*$/.test(name) ? name : domainToASCII(name);
    const addresses = isIP(name) === 0 ? (await blockingCall('getaddrinfo', ascii)).fields : [name];
    return addresses.map((address) => ({ address, family: address.includes(':') ? 6 : 4 }));
  } catch {
    // The caller reports the name as unresolvable, whatever the reason.
    return [];
  }
}

async function reverseName(address: string): Promise<string | undefined> {
  try {
    return (await dns.lookupService(address, 0)).hostname;
  } catch {
    return undefined;
  }
}

/** The id of a user or group: from the file in /etc, otherwise through NSS (LDAP, sssd). */
async function lookUp(database: 'passwd' | 'group', name: string, fallback?: number): Promise<number | undefined> {
  if (/[^A-Za-z0-9_.@\\$-]|^-/.test(name)) return undefined;
  const local = await idInFile(database, name);
  try {
    return local ?? idIn((await run('getent', [database, name], { timeout: NSS_TIMEOUT_MS })).stdout, name);
  } catch (error) {
    // getent exits with 2 for an unknown name, and also when LDAP or sssd is down. A host without it has only the file.
    return [2, 'ENOENT'].includes(Object(error).code) ? undefined : fallback;
  }
}

async function idInFile(database: 'passwd' | 'group', name: string): Promise<number | undefined> {
  return idIn(await readFile(`/etc/${database}`, 'utf8').catch(() => ''), name);
}

/** The uid of a user in /etc/passwd, for a caller that cannot wait. */
export function localUserId(name: string): number | undefined {
  return idIn(attempt(() => readFileSync('/etc/passwd', 'utf8')) ?? '', name);
}

function idIn(database: string, name: string): number | undefined {
  const entry = database.split('\n').find((line) => line.startsWith(`${name}:`));
  const number = Number(entry?.split(':')[2]);
  return Number.isInteger(number) ? number : undefined;
}
