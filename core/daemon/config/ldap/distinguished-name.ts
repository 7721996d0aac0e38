/** One part of a distinguished name, such as `cn=cluster`. Multi-valued parts do not occur in a configuration. */
export interface NamePart {
  /** In lower case. */
  readonly attribute: string;
  readonly value: string;
}

const PART = /\s*([^=,+\s]+)\s*=\s*((?:\\[0-9a-f]{2}|\\.|[^\\,])*)(?:,|$)/giy;

/** The parts of a distinguished name as a server writes it (RFC 4514), the innermost first. */
export function partsOf(distinguishedName: string): NamePart[] {
  return [...distinguishedName.matchAll(PART)].map(([, attribute, value]) => ({
    attribute: attribute!.toLowerCase(),
    value: unescaped(value!.trimEnd()),
  }));
}

/** A key that is equal for equivalent names, however the server formats them. */
export function sameNameKey(parts: readonly NamePart[]): string {
  return JSON.stringify(parts.map(({ attribute, value }) => [attribute, value.toLowerCase()]));
}

/** Several escaped bytes may be one character. */
function unescaped(value: string): string {
  return value
    .replace(/(?:\\[0-9a-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('\\', ''), 'hex').toString())
    .replace(/\\(.)/g, '$1');
}
