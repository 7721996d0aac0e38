/** The rights of one `access` section. */
export interface AccessRule {
  readonly services: readonly string[];
  /** Prefixes of names. The empty one covers all names, and `write` includes reading. */
  readonly read: readonly string[];
  readonly write: readonly string[];
}

/** The rights of an application, as plain data. A client without a grant is an operator, whom no rule limits. */
export type Grant = readonly AccessRule[];

export type NameRight = 'read' | 'write';

/** The uid and gid of a client that is no user of the host, such as the holder of a token. */
export const NO_USER = 0xffff_ffff;

/** The rules that name the service. A rule's prefixes apply only to its own services. */
export function grantFor(grant: Grant, service: string): Grant {
  return grant.filter(({ services }) => services.includes(service));
}

/**
 * Whether the grant covers a name, or all names with that prefix.
 * @param grant the rules for one service
 */
export function allows(grant: Grant, right: NameRight, name: string): boolean {
  const covers = (prefix: string): boolean => name.startsWith(prefix);
  return grant.some(({ read, write }) => write.some(covers) || (right === 'read' && read.some(covers)));
}
