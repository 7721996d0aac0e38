import { attempt } from './errors.js';

/** The rights that one `access` section gives. */
export interface AccessRule {
  readonly services: readonly string[];
  /** Prefixes of names. The empty one covers all names, and `write` includes reading. */
  readonly read: readonly string[];
  readonly write: readonly string[];
  /** @internal No section has given it, but a service that runs a program as this user. A reload leaves it alone. */
  readonly isOfProgram?: true;
}

/** The rights of an application, as plain data. A client without a grant is an operator, whom no rule limits. */
export type Grant = readonly AccessRule[];

export type NameRight = 'read' | 'write';

/** The uid and gid of a client that is no user of the host, such as the holder of a token. */
export const NO_USER = 0xffff_ffff;

/** The rules that name the service. A rule's prefixes apply only to its own services. confdb shows cmap's keys, and has its rules too. */
export function grantFor(grant: Grant, service: string): Grant {
  return grant.filter(
    ({ services }) => services.includes(service) || (service === 'confdb' && services.includes('cmap')),
  );
}

/**
 * Whether the grant covers a name, or all names with that prefix.
 * @param grant the rules for one service
 */
export function allows(grant: Grant, right: NameRight, name: string): boolean {
  const covers = (prefix: string): boolean => name.startsWith(prefix);
  return grant.some(({ read, write }) => write.some(covers) || (right === 'read' && read.some(covers)));
}

/** The reason why a call lacks a right, with the remedy. */
export function denial(grant: Grant, right: NameRight, name: string): string {
  const prefixes = new Set(grant.flatMap(({ read, write }) => (right === 'read' ? [...write, ...read] : write)));
  const what = name === '' ? 'all names' : JSON.stringify(name.length > 80 ? `${name.slice(0, 80)}...` : name);
  const granted = prefixes.size === 0 ? 'no name' : `only names that begin with ${[...prefixes].join(' or ')}`;
  return `this client may not ${right} ${what}: its access sections let it ${right} ${granted}`;
}

/** The reason why a client whose grant lacks the service is refused. */
export function serviceDenial(service: string): string {
  return `service "${service}" is not granted to this client: add it to "services" in its access section`;
}

/** The reason why a client with a grant is refused an operation that no grant covers. */
export function operatorDenial(service: string, operation: number): string {
  return `this call of service "${service}" (operation ${operation}) is only for operators: be root, or a user of a uidgid section`;
}

/** Whether `next` allows everything that `previous` does. */
export function includes(next: Grant, previous: Grant): boolean {
  return previous.every(({ services, read, write }) =>
    services.every((service) => {
      const rules = grantFor(next, service);
      return (
        rules.length > 0 &&
        read.every((prefix) => allows(rules, 'read', prefix)) &&
        write.every((prefix) => allows(rules, 'write', prefix))
      );
    }),
  );
}

/** Reads a grant that another node has sent. Anything malformed grants nothing. */
export function parseGrant(json: string): Grant {
  const isList = (list: unknown): boolean => Array.isArray(list) && list.every((item) => typeof item === 'string');
  const isRule = (rule: Partial<AccessRule> | null): boolean => [rule?.services, rule?.read, rule?.write].every(isList);
  const parsed = attempt((): unknown => JSON.parse(json));
  return Array.isArray(parsed) && parsed.every(isRule) ? (parsed as Grant) : [];
}
