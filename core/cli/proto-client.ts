import { comment } from './proto-helpers.js';
import type { Scope } from './proto-names.js';
import type { RpcDeclaration, ServiceDeclaration } from './proto-service.js';

/** A method with one of these names gets an underscore. A client with `then` would be taken for a promise. */
const RESERVED = ['close', 'constructor', 'then', 'toJSON', 'toString', 'valueOf'];

export function importOf({ hasSessions }: ServiceDeclaration): string {
  return `import * as $chorale from 'chorale/sdk/${hasSessions ? 'sessions' : 'library'}';`;
}

/** The TypeScript for a service: its operations, and its client. It follows the codecs, in their file. */
export function serviceCode(service: ServiceDeclaration, methods: Scope): string {
  const { title, comment: text, id, name, schema, hasSessions, rpcs } = service;
  const [base, options] = hasSessions ? ['SessionRpcClient', 'SessionRpcOptions'] : ['RpcClient', 'RpcClientOptions'];
  return [
    '',
    `const $schema: object = ${JSON.stringify(schema)};`,
    '',
    ...comment(text),
    `export const ${title} = {`,
    '  /** For the manifest, and for the constructor of the engine. */',
    `  service: { id: ${id}, name: '${name}', schema: $schema },`,
    ...rpcs.flatMap((rpc) => [...comment(rpc.comment, '  '), `  ${rpc.name}: ${operation(rpc, service)},`]),
    '} as const;',
    '',
    ...comment(text),
    `export class ${title}Client extends $chorale.${base} {`,
    "  /** Waits for this host's node. In a simulation, the options are the program. */",
    `  static async connect(options: $chorale.${options} = {}): globalThis.Promise<${title}Client> {`,
    `    return await new this('${name}', options).$open();`,
    '  }',
    ...rpcs.filter(({ isForClients }) => isForClients).flatMap((rpc) => method(rpc, service, methods)),
    '}',
    '',
  ].join('\n');
}

function operation(
  { name, id, factory, request, reply, isStream, isIdempotent, isForClients }: RpcDeclaration,
  { name: service, hasSessions }: ServiceDeclaration,
): string {
  if (hasSessions)
    return `$chorale.${factory}(${id}, ${request}, ${reply}) as $chorale.SessionRpc<${request}, ${reply}, '${factory}'>`;
  if (factory === 'direct') return `$chorale.direct(${id}, ${request})`;
  if (!isForClients) return `$chorale.rpc('${service}.${name}', $chorale.${factory}(${id}, ${request}))`;
  const declared = `$chorale.${factory}(${id}, ${request}, ${isStream ? '$chorale.Nothing' : reply})`;
  return isStream
    ? `$chorale.streamRpc('${service}.${name}', ${declared}, ${reply})`
    : `$chorale.rpc('${service}.${name}', ${declared}, ${isIdempotent})`;
}

function method(
  { name, comment: text, request, reply, isStream, hasEmptyRequest }: RpcDeclaration,
  { title, hasSessions }: ServiceDeclaration,
  methods: Scope,
): string[] {
  const plain = name[0]!.toLowerCase() + name.slice(1);
  const called = methods.take(RESERVED.includes(plain) ? `${plain}_` : plain, `rpc ${name}`);
  const options = hasSessions ? `CallOptions<${reply}>` : 'RpcOptions';
  const parameters = `$request: ${request}${hasEmptyRequest ? ' = {}' : ''}, $options?: $chorale.${options}`;
  const result = isStream ? `globalThis.AsyncIterableIterator<${reply}>` : reply;
  return [
    '',
    ...comment(text, '  '),
    `  ${called}(${parameters}): globalThis.Promise<${result}> {`,
    `    return this.${isStream ? '$stream' : '$call'}(${title}.${name}, $request, $options);`,
    '  }',
  ];
}
