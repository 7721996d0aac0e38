import { attempt } from '../../../../../base/errors.js';
import { ClusterError } from '../../../../../client/protocol/cluster-error.js';
import { transactionStep, type MapStep } from '../../../client/map.js';
import { checkName } from '../../../client/options.js';
import { invocationOf } from '../../../protocol/defined.js';
import type { Invocation } from '../../../protocol/defined.proto.js';
import { MAX_KEY_BYTES, MAX_STEPS, quoted } from '../../../protocol/map.js';
import type { Range, Step } from '../../../protocol/map.proto.js';
import { COORDINATION_SERVICE } from '../../../protocol/service.js';
import { TooDeep, invalid, limitExceeded } from '../../../protocol/values.js';
import { decodeBody } from './body.js';
import { HttpError } from './errors.js';

const MAX_ARGUMENTS = 100;
const ROUTES = '/v1/map, /v1/map/KEY, /v1/transaction and /v1/services/NAME/OPERATION';

export interface RawRequest {
  readonly method: string;
  readonly url: string;
  readonly contentType: string | undefined;
  readonly body: Uint8Array;
}

/** A valid request, with its values encoded for the cluster. */
export type Command =
  | { readonly kind: 'get'; readonly range: Range; readonly stale: boolean }
  | { readonly kind: 'list'; readonly range: Range; readonly stale: boolean; readonly limit: number }
  | { readonly kind: 'set' | 'delete' | 'transaction'; readonly steps: Step[] }
  | { readonly kind: 'call'; readonly service: string; readonly invocation: Invocation };

/** Throws a ClusterError for anything that is not a valid request. */
export function parseRequest(request: RawRequest): Command {
  try {
    return commandOf(request);
  } catch (error) {
    // In an answer, LIMIT_EXCEEDED means that the cluster is full.
    const isTooLarge = error instanceof ClusterError && (error.code === 'LIMIT_EXCEEDED' || error instanceof TooDeep);
    throw isTooLarge ? new ClusterError('TOO_LARGE', error.message) : error;
  }
}

function commandOf(request: RawRequest): Command {
  const path = request.url.replace(/\?.*/s, '');
  const query = request.url.slice(path.length + 1);
  if (path === '/v1/map') return listOf(request, query);
  if (path.startsWith('/v1/map/')) return keyCommandOf(request, unescaped(path.slice('/v1/map/'.length)), query);
  const [, service, operation] = /^\/v1\/services\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
  if (service === undefined && path !== '/v1/transaction')
    throw new ClusterError('NO_SUCH_ROUTE', `there is no route ${quoted(path)}: the routes are ${ROUTES}`);
  checkMethod(request, ['POST']);
  parametersOf(query, []);
  const body = decodeBody(request.body, request.contentType);
  return service === undefined ? transactionOf(body) : callOf(unescaped(service), unescaped(operation!), body);
}

function listOf(request: RawRequest, query: string): Command {
  checkMethod(request, ['GET', 'HEAD']);
  const { prefix = '', after = '', limit, stale } = parametersOf(query, ['prefix', 'after', 'limit', 'stale']);
  for (const key of [prefix, after]) if (key !== '') checkName('a key of the map', key, MAX_KEY_BYTES);
  const range = { key: prefix, prefix: true, ...(after !== '' && after >= prefix && { after }) };
  return { kind: 'list', range, stale: flagOf('stale', stale), limit: numberOf('limit', limit, 1) ?? Infinity };
}

function keyCommandOf(request: RawRequest, key: string, query: string): Command {
  checkMethod(request, ['GET', 'HEAD', 'PUT', 'DELETE']);
  if (request.method === 'DELETE') {
    const ifRevision = numberOf('ifRevision', parametersOf(query, ['ifRevision']).ifRevision, 0);
    return { kind: 'delete', steps: [transactionStep({ delete: key, ifRevision })] };
  }
  if (request.method === 'PUT') {
    const { ifRevision, ttlMs } = parametersOf(query, ['ifRevision', 'ttlMs']);
    const options = { ifRevision: numberOf('ifRevision', ifRevision, 0), ttlMs: numberOf('ttlMs', ttlMs, 1) };
    const value = decodeBody(request.body, request.contentType);
    if (value === undefined) throw invalid('the body is empty: send the value as JSON');
    return { kind: 'set', steps: [transactionStep({ set: key, value, ...options })] };
  }
  checkName('a key of the map', key, MAX_KEY_BYTES);
  return { kind: 'get', range: { key, prefix: false }, stale: flagOf('stale', parametersOf(query, ['stale']).stale) };
}

function transactionOf(body: unknown): Command {
  if (!Array.isArray(body)) throw invalid('the body must be a JSON array of steps, such as [{"set": "a", "value": 1}]');
  if (body.length > MAX_STEPS) throw limitExceeded(`a transaction may have ${MAX_STEPS} steps, not ${body.length}`);
  return { kind: 'transaction', steps: body.map((step) => transactionStep(withBytes(step) as MapStep)) };
}

/** The step as `map.transaction` takes it. */
function withBytes(step: unknown): unknown {
  if (typeof step !== 'object' || step === null) return step;
  if ('session' in step) throw invalid('an HTTP request has no session with which a key could end: use ttlMs');
  if (!('base64' in step)) return step;
  const { base64, ...rest } = step;
  const value = Buffer.from(typeof base64 === 'string' ? base64 : '', 'base64');
  if (value.toString('base64') !== base64) throw invalid('"base64" must be a string in base64, with its padding');
  if ('value' in rest) throw invalid('a step has both "value" and "base64": give one');
  return { ...rest, value };
}

function callOf(service: string, operation: string, body: unknown): Command {
  checkName('the name of a service', service);
  checkName('the name of an operation', operation);
  if (service === COORDINATION_SERVICE.name)
    throw new ClusterError('NO_SUCH_OPERATION', `service ${service} is not from defineService: use /v1/map`);
  const args: unknown = body === undefined ? [] : body instanceof Uint8Array ? [body] : body;
  if (!Array.isArray(args)) throw invalid('the body must be a JSON array of arguments: put a single one into [ ]');
  if (args.length > MAX_ARGUMENTS) throw limitExceeded(`a call may have ${MAX_ARGUMENTS} arguments`);
  return { kind: 'call', service, invocation: invocationOf(operation, args) };
}

function checkMethod({ method }: RawRequest, allowed: readonly string[]): void {
  const allow = allowed.join(', ');
  if (!allowed.includes(method))
    throw new HttpError('METHOD_NOT_ALLOWED', `this route allows only ${allow}`, { allow });
}

/** An unknown parameter is an error, because a misspelt condition must not be ignored. */
function parametersOf<Name extends string>(query: string, names: readonly Name[]): Partial<Record<Name, string>> {
  const found: Partial<Record<Name, string>> = {};
  for (const pair of query.replaceAll('+', ' ').split('&').filter(Boolean)) {
    const [written, ...value] = pair.split('=');
    const name = unescaped(written!) as Name;
    if (!names.includes(name))
      throw invalid(`this request has no parameter ${quoted(name)}; it has ${names.join(', ') || 'none'}`);
    if (name in found) throw invalid(`the parameter ${name} is given twice`);
    found[name] = unescaped(value.join('='));
  }
  return found;
}

/** Node.js reads the bytes of a URL as Latin-1, so those of unescaped UTF-8 are escaped first. */
function unescaped(text: string): string {
  const escaped = text.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const plain = attempt(() => decodeURIComponent(escaped));
  if (plain === undefined) throw invalid(`${quoted(text)} is not percent-encoded UTF-8: write "%" as "%25"`);
  return plain;
}

function numberOf(name: string, text: string | undefined, least: number): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text)) && Number(text) >= least) return Number(text);
  throw invalid(`the parameter ${name} must be a whole number, ${least} or more, not ${quoted(text)}`);
}

function flagOf(name: string, text = 'false'): boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  throw invalid(`the parameter ${name} must be true or false, not ${quoted(text)}`);
}
