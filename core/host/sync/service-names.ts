import type { Logger } from '../../base/logger.js';
import { nodeList, withName, type NodeNames } from '../../base/node-list.js';
import { FIRST_NAMED_SERVICE_ID, SHARED_SERVICE_ID } from '../../base/service-table.js';
import type { ServiceList } from '../sync/messages.js';
import type { HostedService } from '../hosted-service.js';
import { otherIdWarning, sharedIdWarning } from './name-warnings.js';

/**
 * Compares the names that the members of a ring have for each service id. Two services with one id stay apart: for each, the
 * nodes of the other lack the service, and the router drops their messages.
 */
export class ServiceNames {
  private own: ReadonlyMap<number, string> = new Map();

  constructor(
    private readonly nodeId: number,
    private readonly services: () => readonly HostedService[],
    private readonly log: Logger,
  ) {}

  /** This node's names for a new ring, by id. They include the services that do not synchronize. */
  announce(): ReadonlyMap<number, string> {
    return (this.own = new Map(this.named.map(({ id, name }) => [id, name])));
  }

  /** The ids that a member synchronizes, without those under which it runs another service than this node. */
  shared({ ids, names }: ServiceList): ReadonlySet<number> {
    const isOther = (id: number): boolean =>
      this.own.has(id) && names?.has(id) === true && names.get(id) !== this.own.get(id);
    return new Set([...ids].filter((id) => !isOther(id)));
  }

  /** The lists of all members have arrived, and no service has synchronized yet. */
  compare(lists: ReadonlyMap<number, ServiceList>): void {
    const members = [...lists].sort(([a], [b]) => a - b);
    const node = withName(this.nodeId, this.log);
    for (const service of this.named) {
      const { id, name, nameConflicts: before } = service;
      const sameId = differences(
        members,
        this.log,
        (otherId, other) => otherId === id && other !== name && `service ${other}`,
      );
      const sameName = differences(
        members,
        this.log,
        (otherId, other) => otherId !== id && other === name && `id ${otherId}`,
      );
      const conflicts = [
        ...(sameId ? [sharedIdWarning(service, node, sameId)] : []),
        ...(sameName ? [otherIdWarning(service, node, sameName)] : []),
      ];
      service.noteNameConflicts(conflicts);
      for (const { text } of conflicts) if (!before.some((one) => one.text === text)) this.log.log('warning', text);
    }
  }

  private get named(): HostedService[] {
    return this.services().filter(
      ({ id, running }) => running && id >= FIRST_NAMED_SERVICE_ID && id !== SHARED_SERVICE_ID,
    );
  }
}

/** As in "service a on node 1 and service b on nodes 2, 3"; empty if `describe` finds no difference. */
function differences(
  members: readonly [number, ServiceList][],
  nodeNames: NodeNames,
  describe: (id: number, name: string) => string | false,
): string {
  const nodes = new Map<string, number[]>();
  for (const [node, { names = [] }] of members) {
    for (const [id, name] of names) {
      const text = describe(id, name);
      if (text !== false) nodes.set(text, [...(nodes.get(text) ?? []), node]);
    }
  }
  return [...nodes].map(([text, list]) => `${text} on ${nodeList(list, nodeNames)}`).join(' and ');
}
