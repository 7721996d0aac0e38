import { attempt, CsError } from '../../base/errors.js';
import { includes } from '../../base/grant.js';
import { thisHost } from '../config/host.js';
import { resolveUnknownIds } from '../config/users.js';
import { rulesOf, type ClientSession } from '../../host/clients/client-session.js';
import { describeClient } from '../../host/clients/request-rights.js';
import { authorize, type AuthorizationRules } from '../ipc/authorization.js';
import { NODE } from '../../client/protocol/node-conditions.js';
import type { DaemonCommands } from '../flight-recorder.js';
import { ProgramGrants } from '../program-grants.js';
import { definePart, type Part, type PartContext } from './part.js';
import { recorderPart } from './recorder.js';
import { reloadPart } from './reload.js';

type Changes = DaemonCommands['accessChanged'];

const LOOKUP_MS = 5000;
const REVOKED = 'a reload has changed the rights of its user';

/** The rules for local clients, which follow cmap and reloads. */
export function accessRules(daemon: PartContext): AuthorizationRules {
  const programs = new ProgramGrants();
  return {
    u8: (key) => daemon.map.u8(key),
    ownUid: process.getuid?.() ?? 0,
    sections: () => daemon.config.access ?? [],
    programGrant: (service, uid) => programs.grantOf(daemon.node.host.service(service), uid),
  };
}

/**
 * Applies a reload to the clients that are connected, and keeps looking for the users and groups that the host did not know. It follows
 * `reloadPart` in a role's list.
 */
export const accessPart = definePart('access', {
  uses: { recorder: recorderPart, reloader: reloadPart },
  create: (daemon, { recorder, reloader }): Part => {
    let timer: NodeJS.Timeout | undefined;
    const applyToClients = (): void => {
      const rules = accessRules(daemon);
      const changes = [...daemon.node.hub.clients].flatMap((client) => changeOf(client, rules));
      if (changes.length > 0) recorder.command('accessChanged', changes, () => changeAccess(daemon, changes));
    };
    const lookUp = async (): Promise<void> => {
      const before = daemon.config;
      const next = await resolveUnknownIds(before, thisHost());
      if (timer !== undefined && next !== before && daemon.config === before && !reloader.isRunning) {
        daemon.log.log('notice', 'A user or group that was unknown exists now, and has its grant');
        reloader.commitReload(next);
        for (const part of daemon.parts) part.usersResolved?.();
      }
      if (timer !== undefined) keepLooking();
    };
    const keepLooking = (): void => {
      clearTimeout(timer);
      if (daemon.config.grantFaults?.length) timer = setTimeout(() => void lookUp(), LOOKUP_MS).unref();
    };
    return {
      conditions: () =>
        daemon.config.grantFaults?.map(({ text }) => NODE.raise('grant-unresolved', { problem: text })) ?? [],
      start: keepLooking,
      commitReload: () => {
        applyToClients();
        keepLooking();
      },
      usersResolved: applyToClients,
      stop: () => (timer = void clearTimeout(timer)),
    };
  },
});

export function changeAccess({ node: { hub }, log }: PartContext, changes: Changes): void {
  const byId = new Map(changes.map(({ client, grant }) => [client, grant]));
  for (const client of [...hub.clients].filter(({ id }) => byId.has(id))) {
    const grant = byId.get(client.id);
    if (grant !== undefined) client.extendGrant(grant);
    else {
      log.log(
        'notice',
        `The client of ${client.service.name} with ${describeClient(client)} is disconnected: ${REVOKED}`,
      );
      client.end(new CsError('ERR_ACCESS', REVOKED));
    }
  }
}

/** A client that loses a right is disconnected, which ends the watches, locks and memberships that it had by that right. */
function changeOf({ id, credentials, grant, service }: ClientSession, rules: AuthorizationRules): Changes {
  if (credentials.groups === undefined) return [];
  const programGrant = () => grant?.filter(({ isOfProgram }) => isOfProgram) ?? [];
  const admitted = attempt(() => authorize(credentials, { ...rules, programGrant }));
  if (admitted === undefined || (admitted.grant === undefined) !== (grant === undefined)) return [{ client: id }];
  if (grant === undefined) return [];
  const next = rulesOf(admitted.grant!, service.name);
  if (!includes(next, grant)) return [{ client: id }];
  return includes(grant, next) ? [] : [{ client: id, grant: next }];
}
