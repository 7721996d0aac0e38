// The identity of a resource: for the cluster, and for its agent.
import { isIPv6, SocketAddress } from 'node:net';
import { posix } from 'node:path';
import { digestOf } from '../configuration/text.js';
import type { Parameter } from '../messages.proto.js';
import type { Resource } from './stack.js';

/** iSCSILogicalUnit takes this many characters of the name for a disk's SCSI ID. */
const NAME_LENGTH = 16;
const HASH_LENGTH = 6;

/** By type of agent: what its resource occupies, and the parameter that names that. The metadata does not tell. */
const CLAIMS = new Map(
  Object.entries({
    IPaddr: ['address', 'ip'],
    IPaddr2: ['address', 'ip'],
    IPv6addr: ['address', 'ipv6addr'],
    LVM: ['volume group', 'volgrpname'],
    'LVM-activate': ['volume group', 'vgname'],
    Filesystem: ['device', 'device'],
    pgsql: ['data directory', 'pgdata'],
    mysql: ['data directory', 'datadir'],
    mariadb: ['data directory', 'datadir'],
  } as const),
);
/** Agents rarely mark these as unique, although two resources that share one destroy their data. */
const IDENTIFYING = ['pgdata', 'datadir', 'device'];

export function typeOf({ agent }: Pick<Resource, 'agent'>): string {
  return agent.replace(/^(ocf:[^:]*|\w+):/, '');
}

/** Such as `address`, if the agent is known to occupy one. */
export function claimOf(resource: Resource): string | undefined {
  return rowOf(resource)?.[0];
}

function rowOf(resource: Resource): readonly [what: string, parameter: string] | undefined {
  return resource.agent.startsWith('ocf:') ? CLAIMS.get(typeOf(resource)) : undefined;
}

/**
 * The parameters by which two resources are the same; undefined if they differ. The list is empty if the agent has none
 * that tell its resources apart.
 * @param known the parameters of the first one's agent
 */
export function sharedIdentity(one: Resource, other: Resource, known: readonly Parameter[]): string[] | undefined {
  const parameter = (key: string): Parameter | undefined => known.find(({ name }) => name === key);
  const valueOf = ({ parameters }: Resource, key: string): string =>
    canonical(parameters[key] || (parameter(key)?.defaultValue ?? ''));
  const [own, others] = [rowOf(one), rowOf(other)];
  if (own !== undefined) {
    // With a lock manager, each logical volume of a group can be active on another node.
    const areSeparate = [one, other].every(
      ({ parameters }) => parameters['lvname'] && /lvmlockd|clvmd/.test(parameters['vg_access_mode'] ?? ''),
    );
    if (areSeparate && one.parameters['lvname'] !== other.parameters['lvname']) return undefined;
    return own[0] === others?.[0] && valueOf(one, own[1]) === valueOf(other, others[1]) ? [own[1]] : undefined;
  }
  const [agent, otherAgent] = [one, other].map((it) => it.agent.replace(/^(systemd:.*)\.service$/, '$1'));
  const keys = Object.keys(one.parameters).filter(
    (key) => IDENTIFYING.includes(key) || (one.parameters[key] && parameter(key)?.isUnique),
  );
  return agent === otherAgent && keys.every((key) => valueOf(one, key) === valueOf(other, key)) ? keys : undefined;
}

function canonical(value: string): string {
  if (isIPv6(value)) return new SocketAddress({ address: value, family: 'ipv6' }).address;
  return value.startsWith('/') ? posix.resolve(value) : value;
}

/** Gives each OCF resource that lacks one a short name, which is none of the `others`. */
export function withShortNames<R extends Resource>(
  application: string,
  stack: readonly R[],
  others: readonly Resource[],
): R[] {
  const taken = new Set([...stack, ...others].map(({ instance }) => instance?.slice(0, NAME_LENGTH)));
  return stack.map((resource) => {
    if (resource.instance !== undefined || !resource.agent.startsWith('ocf:')) return resource;
    const whole = `${application}-${resource.name}`.replace(/^[^A-Za-z0-9]|[^\w.-]/g, 'x');
    const prefix = whole.slice(0, NAME_LENGTH - HASH_LENGTH - 1).replace(/-$/, '');
    let instance = whole;
    for (let count = 0; instance.length > NAME_LENGTH || taken.has(instance); count++)
      instance = `${prefix}-${digestOf(`${count} ${whole}`).slice(-HASH_LENGTH)}`;
    taken.add(instance);
    return { ...resource, instance };
  });
}
