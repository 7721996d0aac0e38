import { attempt, CsError } from '../../base/errors.js';
import { includes } from '../../base/grant.js';
import { rulesOf } from '../../host/client-hub.js';
import type { ClientHub, ClientSession } from '../../host/client-hub.js';
import { describeClient } from '../../host/request-rights.js';
import { authorize } from '../../ipc/authorization.js';
import type { AuthorizationRules } from '../../ipc/authorization.js';
import type { DaemonCommands } from '../flight-recorder.js';
import { ProgramGrants } from '../program-grants.js';
import { definePart } from './part.js';
import type { Composition, Part } from './part.js';
import { recorderPart } from './recorder.js';

type Changes = DaemonCommands['accessChanged'];

const REVOKED = 'a reload has changed the rights of its user';

/** The rules for local clients, which follow cmap and reloads. */
export function accessRules(daemon: Composition): AuthorizationRules {
  const programs = new ProgramGrants();
  return {
    u8: (key) => daemon.map.u8(key),
    ownUid: process.getuid?.() ?? 0,
    sections: () => daemon.config.access ?? [],
    programGrant: (service, uid) => programs.grantOf(daemon.node.host.service(service)?.engine, uid),
  };
}

/** Applies a reload to the clients that are connected. It follows `reloadPart` in a role's list. */
export const accessPart = definePart('access', (daemon): Part => ({
  commitReload: () => {
    const { hub } = daemon.node;
    const rules = accessRules(daemon);
    const changes = [...hub.clients].flatMap((client) => changeOf(client, rules));
    const closed = new Set(changes.flatMap(({ client, grant }) => (grant === undefined ? client : [])));
    for (const { credentials, service } of [...hub.clients].filter(({ id }) => closed.has(id)))
      daemon.log.log(
        'notice',
        `The client of ${service.name} with ${describeClient(credentials)} is disconnected: ${REVOKED}`,
      );
    if (changes.length > 0)
      daemon.get(recorderPart).command('accessChanged', changes, () => changeAccess(hub, changes));
  },
}));

export function changeAccess(hub: ClientHub, changes: Changes): void {
  const byId = new Map(changes.map(({ client, grant }) => [client, grant]));
  for (const client of [...hub.clients].filter(({ id }) => byId.has(id))) {
    const grant = byId.get(client.id);
    if (grant === undefined) client.end(new CsError('ERR_ACCESS', REVOKED));
    else client.extendGrant(grant);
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
