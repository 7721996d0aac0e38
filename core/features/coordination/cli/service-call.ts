import type { Command } from 'commander';
import { plainJson } from '../../../base/plain-json.js';
import { printable } from '../../../base/printable.js';
import type { CommandContext, CommandIo } from '../../../client/command/command-io.js';
import { CommandError, failed, usage } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { show, withJson, type JsonOption } from '../../../client/command/options.js';
import { ClusterError, type Cluster } from '../client/index.js';
import { thrownByHandlers } from '../client/services.js';
import { THROWN } from '../protocol/defined.js';
import { jsonArgument } from './json-argument.js';
import { readInput, utf8Of, valueText } from './map.js';
import { callPlugin, schemaOf } from './plugin-call.js';
import { withCluster } from './with-cluster.js';
import { isDefinedService } from './with-service.js';

/** `chorale service call`. */
export function addCall(service: Command, { io, daemon }: CommandContext): void {
  withJson(service.command('call'), 'print { "result": ... } on one line')
    .summary('call a change, a read or an rpc of a plugin')
    .description(
      'Calls an operation, and prints its result as JSON, or in base64 if it is bytes. Exits with 1 if the handler throws, with 2 ' +
        'if a validator refuses an argument, and with 6 if it is unknown whether a change has taken effect. An rpc of a plugin takes ' +
        'one JSON object. If it returns a stream, the command prints each event on a line, until it is interrupted.',
    )
    .argument('<service>', 'the name of the service')
    .argument('<operation>', 'the name of a change, a read or an rpc')
    .argument('[json...]', `the arguments, each as JSON, such as 7 or '"text"'; - is standard input`)
    .action(async (name: string, operation: string, texts: string[], options: JsonOption) => {
      const args = await argumentsOf(texts, io);
      const print = (result: unknown, indent: number): void => {
        const isBytes = result instanceof Uint8Array;
        const data = isBytes ? { result: valueText(result), encoding: 'base64' } : { result };
        show(io, options, data, () => (isBytes ? valueText(result) : (plainJson(result, indent) ?? '')));
      };
      const isDefined = await isDefinedService(daemon(), name);
      const schema = isDefined === true ? undefined : await schemaOf(daemon(), name);
      if (schema !== undefined)
        return callPlugin(daemon(), { name, schema, operation, args }, (result, isEvent) =>
          print(result, isEvent ? 0 : 2),
        );
      // Another kind of service would take the requests for its own.
      if (isDefined === false) {
        const text = `service ${name} is not one that defineService has created, and its engine has no generated service`;
        throw usage(`${text}: see "chorale service list" and "chorale proto --help"`);
      }
      const call = (cluster: Cluster): Promise<unknown> =>
        cluster.call(name, operation, args).catch((error: Error) => {
          throw commandError(error, `${name}.${operation}`);
        });
      print(await withCluster(daemon(), call, 'chorale'), 2);
    });
}

async function argumentsOf(texts: string[], io: CommandIo): Promise<unknown[]> {
  if (texts.indexOf('-') !== texts.lastIndexOf('-')) throw usage('only one argument can come from standard input');
  const input = texts.includes('-') ? utf8Of(await readInput(io), 'standard input is not valid UTF-8: convert it') : '';
  return texts.map((text, at) => {
    const example = /^[\w ./:@-]{1,40}$/.test(text) && text !== '-' ? text : 'text';
    const remedy = `correct it, or quote a string as in '"${example}"'`;
    return jsonArgument(text === '-' ? input : text, `argument ${at + 1} is not valid JSON: ${remedy}`);
  });
}

function commandError(error: Error, handler: string): Error {
  if (error instanceof ClusterError && !(error.code === 'INVALID_ARGUMENT' && thrownByHandlers.has(error))) {
    const { code, message } = error;
    const exitCode = code === 'OUTCOME_UNKNOWN' ? CommandExit.UNKNOWN : CommandExit.FAILED;
    return new CommandError(code === 'INVALID_ARGUMENT' ? CommandExit.USAGE : exitCode, printable(message), code);
  }
  const { name, message } = error;
  const fields = Object.entries(error).filter(([field]) => field !== 'name');
  const details = fields.length === 0 ? '' : ` ${plainJson(Object.fromEntries(fields))}`;
  const { code = THROWN } = error as { code?: string | number };
  const [, place] = /\n +at \S+ \((.*:\d+:\d+)\)/.exec(error.stack ?? '') ?? [];
  const text = `${handler} has thrown ${name}: ${message}${details}${place === undefined ? '' : ` at ${place}`}`;
  return failed(printable(text), String(code));
}
