import type { NamedId } from './collect.js';
import { operatorEntries } from './entries.js';
import type { Environment } from './environment.js';
import type { Report } from './errors.js';
import type { ClusterConfig, GrantFault, ResolvedName, UidGidConfig } from './model.js';
import { parseInteger } from './values.js';

async function numberOf(
  { kind, value }: Omit<NamedId, 'origin'>,
  environment: Environment,
): Promise<number | undefined> {
  const number = parseInteger(value);
  if (number !== undefined && number >= 0n && number <= 4294967295n) return Number(number);
  if (value === '') return undefined;
  return kind === 'uid' ? environment.userId(value) : environment.groupId(value);
}

async function withSource(found: Omit<ResolvedName, 'isLocal'>, environment: Environment): Promise<ResolvedName> {
  return { ...found, isLocal: (await environment.isLocalName?.(found.kind, found.name)) === true };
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
      report.grantProblem(environment, { origin, key: `${section}.${kind}`, value }, text);
      unknown[kind].push(value);
    } else {
      (user ? uids : gids).add(number);
      if (parseInteger(value) === undefined)
        report.resolvedNames.push(await withSource({ kind, name: value, id: number }, environment));
    }
  }
  return { uids: [...uids], gids: [...gids], ...(unknown.uid.length + unknown.gid.length > 0 && { unknown }) };
}

/** Looks up the unknown names again. Resolves to `config` itself if the host still knows none of them. */
export async function resolveUnknownIds(config: ClusterConfig, environment: Environment): Promise<ClusterConfig> {
  const found = { uid: new Map<string, number>(), gid: new Map<string, number>() };
  const sections = [config.uidgid, ...(config.access ?? [])];
  const resolvedNames = [...(config.resolvedNames ?? [])];
  for (const kind of ['uid', 'gid'] as const) {
    for (const value of new Set(sections.flatMap(({ unknown }) => unknown?.[kind] ?? []))) {
      const number = await numberOf({ kind, value }, environment);
      if (number === undefined) continue;
      found[kind].set(value, number);
      resolvedNames.push(await withSource({ kind, name: value, id: number }, environment));
    }
  }
  if (found.uid.size + found.gid.size === 0) return config;
  const completed = <Ids extends UidGidConfig & { readonly firstUser?: string }>(ids: Ids): Ids => {
    const { uids, gids, unknown, firstUser = '' } = ids;
    if (unknown === undefined) return ids;
    const numbers = (kind: 'uid' | 'gid', names = unknown[kind]) =>
      names.flatMap((name) => found[kind].get(name) ?? []);
    const rest = (kind: 'uid' | 'gid') => unknown[kind].filter((name) => !found[kind].has(name));
    return {
      ...ids,
      uids: [...new Set([...numbers('uid', [firstUser]), ...uids, ...numbers('uid')])],
      gids: [...new Set([...gids, ...numbers('gid')])],
      unknown: { uid: rest('uid'), gid: rest('gid') },
    };
  };
  const uidgid = completed(config.uidgid);
  const entries = new Map([...config.entries, ...operatorEntries(uidgid)].map((entry) => [entry.path, entry]));
  const isResolved = ({ key, value = '' }: GrantFault): boolean =>
    (key.endsWith('.uid') && found.uid.has(value)) || (key.endsWith('.gid') && found.gid.has(value));
  return {
    ...config,
    uidgid,
    resolvedNames,
    ...(config.access && { access: config.access.map(completed) }),
    entries: [...entries.values()],
    grantFaults: (config.grantFaults ?? []).filter((fault) => !isResolved(fault)),
  };
}
