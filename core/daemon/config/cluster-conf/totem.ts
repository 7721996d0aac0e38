import { assignment, section, type Assignment, type Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { parseInteger } from '../values.js';
import { IN_CLUSTER_CONF } from '../openais/without-effect.js';
import { chooseTransport } from './transport.js';
import { keyed } from './copies.js';
import { descendant, type Attribute, type ClusterElement } from './element.js';
import { interfaceSections } from './interfaces.js';

/** The wire format has 16 bytes for the name, including the terminating NUL. */
const MAX_NAME_BYTES = 15;
const TOKEN_MS = 10_000;
const JOIN_MS = 60;

/** Attributes of `<totem>` that are translated separately, or have no effect. */
const isCopied = (key: string): boolean =>
  !/^(?:transport|secauth|keyfile|key|rrp_mode)$/.test(key) && !Object.hasOwn(IN_CLUSTER_CONF, `totem.${key}`);

/** The totem section: identity, transport and timeouts, as cman sets them. */
export function totemSection(cluster: ClusterElement, nodes: readonly ClusterElement[], report: Report): Section {
  const cman = descendant(cluster, 'cman');
  const totem = descendant(cluster, 'totem');
  const { origin } = totem ?? cman ?? cluster;
  const choice = chooseTransport(cman, nodes, report);
  const written: ClusterElement['attributes'] = totem?.attributes ?? new Map();
  refuseTransport(written.get('transport'), report);
  const defaults = {
    // cman prefers IPv4 for names with both families.
    ip_version: 'ipv4-6',
    ...timesFor(written.get('token'), nodes.length),
    ...(choice.transport === 'knet' && written.get('rrp_mode')?.value === 'active' && { link_mode: 'active' }),
  };
  return section('totem', origin, [
    ...identityOf(cluster, report),
    assignment('transport', choice.transport, cman?.attributes.get('transport')?.origin ?? origin),
    ...encryptionOf(cman, written, report),
    ...Object.entries(defaults).flatMap(([key, value]) => (written.has(key) ? [] : [assignment(key, value, origin)])),
    ...[...written].flatMap(([key, attribute]) => (isCopied(key) ? keyed(key, attribute) : [])),
    ...interfaceSections(cluster, nodes, choice),
  ]);
}

function refuseTransport(transport: Attribute | undefined, report: Report): void {
  if (transport === undefined) return;
  const at = { origin: transport.origin, key: 'totem/@transport', value: transport.value };
  report.problem('totem', at, `has no meaning in <totem>; write <cman transport="${transport.value}"/>`);
}

function identityOf({ attributes, origin }: ClusterElement, report: Report): Assignment[] {
  const name = attributes.get('name');
  const version = attributes.get('config_version');
  if (name === undefined) {
    report.problem('totem', { origin, key: 'cluster' }, 'the cluster needs name="NAME"');
    report.setUnusable('totem.cluster_name');
  } else if (name.value === '' || Buffer.byteLength(name.value) > MAX_NAME_BYTES) {
    const at = { origin: name.origin, key: 'cluster/@name', value: name.value };
    report.problem('totem', at, `must have 1 to ${MAX_NAME_BYTES} characters`);
  }
  if (version === undefined) {
    const text =
      'there is no config_version="NUMBER", which nodes use to detect a newer file; add one, and raise it with each change';
    report.warn({ origin, key: 'cluster' }, text);
  }
  return [assignment('version', 2, origin), ...keyed('cluster_name', name), ...keyed('config_version', version)];
}

/** Without a key file cman uses the cluster name as the key, which protects nothing, so encryption stays off. */
function encryptionOf(
  cman: ClusterElement | undefined,
  totem: ClusterElement['attributes'],
  report: Report,
): Assignment[] {
  const secauth = totem.get('secauth');
  if (secauth !== undefined && /^(?:off|no|0|false)$/i.test(secauth.value))
    return [assignment('secauth', 'off', secauth.origin)];
  const file = cman?.attributes.get('keyfile') ?? totem.get('keyfile');
  const key = file === undefined ? keyed('key', totem.get('key')) : keyed('keyfile', file);
  const [source] = key;
  if (totem.has('crypto_cipher')) return key;
  if (source !== undefined) return [assignment('crypto_cipher', 'aes256-gcm', source.origin), ...key];
  if (secauth !== undefined) {
    const text =
      'needs a key, or the ring is not encrypted: create one with "chorale keygen", and name it in <cman keyfile="FILE"/>';
    report.warn({ origin: secauth.origin, key: 'totem/@secauth', value: secauth.value }, text);
  }
  return [];
}

/** cman's default timeouts. Two nodes need only a short consensus timeout. */
function timesFor(token: Attribute | undefined, nodeCount: number): Readonly<Record<string, number>> {
  const tokenMs = Number(parseInteger(token?.value ?? '') ?? TOKEN_MS);
  const consensus = nodeCount <= 2 ? Math.min(2000, Math.max(200, Math.trunc(tokenMs * 0.2))) : tokenMs + 2000;
  return { token: TOKEN_MS, token_coefficient: 0, join: JOIN_MS, consensus };
}
