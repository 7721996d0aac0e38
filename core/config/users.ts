import type { NamedId } from './collect.js';
import type { Environment } from './environment.js';
import type { Report } from './errors.js';
import type { UidGidConfig } from './model.js';
import { parseInteger } from './values.js';

async function numberOf({ kind, value }: NamedId, environment: Environment): Promise<number | undefined> {
  const number = parseInteger(value);
  if (number !== undefined && number >= 0n && number <= 4294967295n) return Number(number);
  if (value === '') return undefined;
  return kind === 'uid' ? environment.userId(value) : environment.groupId(value);
}

/** Looks up the users and groups that a kind of section names. */
export async function resolveIds(
  section: 'uidgid' | 'access',
  ids: readonly NamedId[],
  environment: Environment,
  report: Report,
): Promise<UidGidConfig> {
  const uids = new Set<number>();
  const gids = new Set<number>();
  const unknown = { uid: [] as string[], gid: [] as string[] };
  // In parallel, so that an unresponsive LDAP server costs one timeout.
  const numbers = await Promise.all(ids.map((id) => numberOf(id, environment)));
  for (const [place, { kind, value, origin }] of ids.entries()) {
    const user = kind === 'uid';
    const number = numbers[place];
    if (number === undefined && environment.anyHost === true && value !== '') {
      report.warn(
        { origin, key: `${section}.${kind}`, value },
        'does not exist on this host; it must exist on the nodes',
      );
      unknown[kind].push(value);
    } else if (number === undefined) {
      const text = `there is no such ${user ? 'user' : 'group'} on this host, or its name service does not answer; create it, correct the name or write a number`;
      report.problem('parse', { origin, key: `${section}.${kind}`, value }, text);
    } else (user ? uids : gids).add(number);
  }
  return { uids: [...uids], gids: [...gids], ...(unknown.uid.length + unknown.gid.length > 0 && { unknown }) };
}
