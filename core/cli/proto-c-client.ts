import type { Scope } from './proto-names.js';
import type { RpcDeclaration, ServiceDeclaration } from './proto-service.js';
import { snakeCase } from './proto-source.js';

/** A compiler warns of a comment's start and of a trigraph in a comment. */
export function cComment(text: string | null | undefined, indent = ''): string[] {
  return text ? [`${indent}/* ${text.replace(/\s+/g, ' ').replace(/\*(?=\/)|\/(?=\*)|\?(?=\?)/g, '$& ')} */`] : [];
}

/** The functions of a service's C client, on the runtime in native/ais/rpc. `taken` has the other global names of the file. */
export function cClient(
  service: ServiceDeclaration,
  prefix: string,
  taken: readonly string[],
  globals: Scope,
): { declarations: string[]; definitions: string[] } {
  const connect = `${prefix}_connect`;
  const functions = [
    {
      comment: "Waits for this host's node. `options` may be NULL. chorale_close frees the client.",
      head: `int ${connect}(const struct chorale_options *options, struct chorale_client **client)`,
      before: [],
      body: [`return chorale_connect("${service.name}", options, client);`],
    },
    ...service.rpcs
      .filter(({ isForClients }) => isForClients)
      .map((rpc) => {
        const name = `${prefix}_${snakeCase(rpc.name)}`;
        const free = name === connect || taken.includes(name) ? `${name}_` : name;
        return functionOf(rpc, service.name, prefix, globals.take(free, `rpc ${rpc.name}`));
      }),
  ];
  return {
    declarations: functions.flatMap(({ comment, head }) => [...cComment(comment), `${head};`, '']),
    definitions: functions.flatMap(({ before, head, body }) => [
      '',
      ...before,
      `${head} {`,
      ...body.map((line) => `    ${line}`),
      '}',
    ]),
  };
}

interface CFunction {
  readonly comment: string;
  readonly head: string;
  readonly before: readonly string[];
  readonly body: readonly string[];
}

function functionOf(rpc: RpcDeclaration, service: string, prefix: string, name: string): CFunction {
  const [request, reply] = [rpc.request, rpc.reply].map((message) => `${prefix}_${snakeCase(message)}`);
  const start = `int ${name}(struct chorale_client *client, const struct ${request} *request`;
  // The effect of a stream's request ends with its connection, so a repetition does no harm.
  const table = `"${service}.${rpc.name}", ${rpc.id}, &${request}_type, &${reply}_type, ${rpc.isIdempotent || rpc.isStream}`;
  const declared = `static const struct chorale_rpc rpc = {${table}};`;
  if (!rpc.isStream) {
    return {
      comment: `${rpc.comment ?? ''} Free the reply with chorale_free, or give NULL for it.`.trim(),
      head: `${start}, struct ${reply} **reply)`,
      before: [],
      body: [declared, 'return chorale_call(client, &rpc, request, reply);'],
    };
  }
  const parameters = `(int error, const struct ${reply} *event, void *context)`;
  return {
    comment:
      `${rpc.comment ?? ''} chorale_dispatch passes each event to the callback. An error, or a NULL callback, ends the stream.`.trim(),
    head: `${start},\n    void (*callback)${parameters}, void *context)`,
    before: [
      `static void deliver_${rpc.id}(const struct chorale_listener *listener, int error, const void *event) {`,
      `    ((void (*)${parameters})listener->callback)(error, (const struct ${reply} *)event, listener->context);`,
      '}',
      '',
    ],
    body: [
      declared,
      `struct chorale_listener listener = {deliver_${rpc.id}, (void (*)(void))callback, context};`,
      'return chorale_stream(client, &rpc, request, listener);',
    ],
  };
}
