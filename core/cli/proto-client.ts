import { comment } from './proto-helpers.js';
import type { RpcDeclaration, ServiceDeclaration } from './proto-service.js';

/** A method with one of these names gets an underscore. A client with `then` would be taken for a promise. */
const RESERVED = ['close', 'constructor', 'then'];

/** The TypeScript for a service: its operations, and its client. It follows the codecs, in their file. */
export function serviceCode({ title, comment: text, id, name, schema, rpcs }: ServiceDeclaration): string {
  return [
    '',
    `const $schema: object = ${JSON.stringify(schema)};`,
    '',
    ...comment(text),
    `export const ${title} = {`,
    '  /** For the manifest, and for the constructor of the engine. */',
    `  service: { id: ${id}, name: '${name}', schema: $schema },`,
    ...rpcs.flatMap((rpc) => [...comment(rpc.comment, '  '), `  ${rpc.name}: ${operation(rpc, name)},`]),
    '} as const;',
    '',
    ...comment(text),
    `export class ${title}Client extends $chorale.RpcClient {`,
    "  /** Waits for this host's node. In a simulation, the options are the program. */",
    `  static async connect(options: $chorale.RpcClientOptions = {}): globalThis.Promise<${title}Client> {`,
    `    return await new this('${name}', options).$open();`,
    '  }',
    ...rpcs.filter(({ isForClients }) => isForClients).flatMap((rpc) => method(rpc, title)),
    '}',
    '',
  ].join('\n');
}

function operation(
  { name, id, factory, request, reply, isStream, isIdempotent, isForClients }: RpcDeclaration,
  service: string,
): string {
  if (factory === 'direct') return `$chorale.direct(${id}, ${request})`;
  if (!isForClients) return `$chorale.rpc('${service}.${name}', $chorale.${factory}(${id}, ${request}))`;
  const declared = `$chorale.${factory}(${id}, ${request}, ${isStream ? '$chorale.Nothing' : reply})`;
  return isStream
    ? `$chorale.streamRpc('${service}.${name}', ${declared}, ${reply})`
    : `$chorale.rpc('${service}.${name}', ${declared}, ${isIdempotent})`;
}

function method(
  { name, comment: text, request, reply, isStream, hasEmptyRequest }: RpcDeclaration,
  title: string,
): string[] {
  const plain = name[0]!.toLowerCase() + name.slice(1);
  const parameters = `$request: ${request}${hasEmptyRequest ? ' = {}' : ''}, $options?: $chorale.RpcOptions`;
  const result = isStream ? `globalThis.AsyncIterableIterator<${reply}>` : reply;
  return [
    '',
    ...comment(text, '  '),
    `  ${RESERVED.includes(plain) ? `${plain}_` : plain}(${parameters}): globalThis.Promise<${result}> {`,
    `    return this.${isStream ? '$stream' : '$call'}(${title}.${name}, $request, $options);`,
    '  }',
  ];
}
