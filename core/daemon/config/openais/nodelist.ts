import { familyOf, isOnNetworkOf, scopeOf, withoutZone } from '../addresses.js';
import { assignment, section, type Assignment, type Section } from '../directive-tree.js';
import { findLocalNode, NameResolver } from '../resolve.js';
import { readBare } from '../values.js';
import { ringsOf, type ListedNode } from './rings.js';
import { needsHostNames } from './services.js';
import { lineIn, placeOf, remove, set, setDefault, type Translation } from './translation.js';

/** Gives the file a nodelist of these nodes. */
export async function listNodes(file: Translation, nodes: readonly ListedNode[]): Promise<void> {
  const [totem, quorum] = [file.section('totem'), file.section('quorum')];
  const [nodeId, votes] = [lineIn(totem, 'nodeid'), lineIn(quorum, 'votes')];
  const cause = 'applies to this node only, but with a list of members each node must know that of the others';
  if (nodeId !== undefined) file.replace(placeOf('totem', nodeId), cause, 'a nodelist that numbers the nodes from 1');
  const hasVotes = votes !== undefined && votes.value !== '1';
  if (hasVotes) file.replace(placeOf('quorum', votes), cause, 'a nodelist with "quorum_votes" for each node');
  const isNumbered = nodeId !== undefined || lineIn(totem, 'transport')!.value === 'knet';
  if (file.isConversion && needsHostNames(file) && nodes.some(({ name }) => name === undefined)) {
    // With `member` sections, each node takes its host name. In a nodelist it would be named after its address.
    if (!isNumbered && !hasVotes && nodes[0]!.addresses[0]!.origin.line > 0) return;
    const text = `amf.conf refers to the nodes by their host names, which a nodelist must have: ${file.listingAdvice()}`;
    file.report.problem('totem', { origin: file.root.origin, key: 'nodelist' }, text);
  }
  const sections = nodes.map(({ name, addresses }, position) => {
    const { origin } = addresses[0]!;
    return section('node', origin, [
      ...(name === undefined ? [] : [assignment('name', name, origin)]),
      ...(isNumbered ? [assignment('nodeid', position + 1, origin)] : []),
      ...addresses.map((address, link) => assignment(`ring${link}_addr`, address.value, address.origin)),
      ...(hasVotes ? [{ ...votes, key: 'quorum_votes' }] : []),
    ]);
  });
  if (!file.isConversion) await nameLocalMember(file, sections);
  else remove(totem, 'block_unlisted_ips');
  useNodelist(file, section('nodelist', sections[0]!.origin, sections));
}

/** Gives the file a nodelist of this node alone, which finds the others by their packets. */
export async function listLocalNode(file: Translation): Promise<void> {
  const { host, report } = file;
  const totem = file.section('totem');
  const ring = ringsOf(file)[0]!;
  const network = lineIn(ring, 'bindnetaddr');
  const at =
    network === undefined ? { origin: ring.origin, key: 'totem.interface' } : placeOf('totem.interface', network);
  let address = network && (await boundAddress(file, network));
  if (network === undefined) report.problem('totem', at, 'the section needs "bindnetaddr: NETWORK"');
  else if (address === undefined && host.anyHost === true) address = network.value;
  else if (address === undefined) {
    const own = host.localAddresses().map((local) => local.address);
    const text = `no address of this host (${own.join(', ')}) is in that network; bring its interface up, or correct the line`;
    report.problem('totem', { ...at, code: 'address' }, text, true);
  }
  if (address === undefined) report.setUnusable('nodelist.node.0.ring0_addr');
  const [nodeId, votes] = [lineIn(totem, 'nodeid'), lineIn(file.section('quorum'), 'votes')];
  const node = section('node', at.origin, [
    assignment('name', instanceOf(file) ?? host.hostname, at.origin),
    ...(address === undefined ? [] : [assignment('ring0_addr', address, at.origin)]),
    ...(nodeId === undefined ? [] : [nodeId]),
    ...(votes === undefined ? [] : [{ ...votes, key: 'quorum_votes' }]),
  ]);
  const blocking = lineIn(totem, 'block_unlisted_ips');
  if (blocking !== undefined && blocking.value !== 'no')
    report.problem('totem', placeOf('totem', blocking), `needs a nodelist; remove it, or ${file.listingAdvice()}`);
  setDefault(totem, 'block_unlisted_ips', 'no');
  useNodelist(file, { ...section('nodelist', at.origin, [node]), isImplied: true });
}

/** Removes what only a file without a nodelist can have. */
function useNodelist(file: Translation, nodelist: Section): void {
  for (const ring of ringsOf(file)) remove(ring, 'bindnetaddr', 'member');
  remove(file.section('totem'), 'nodeid');
  remove(file.section('quorum'), 'votes');
  remove(file.section('aisexec'), 'defaultservices');
  file.root.items.splice(file.root.items.indexOf(file.section('totem')) + 1, 0, nodelist);
}

function instanceOf(file: Translation): string | undefined {
  return file.host.instance ?? lineIn(file.section('system'), 'instance')?.value;
}

/** The other nodes do not know the name, so this node has one only where it needs one. */
async function nameLocalMember(file: Translation, nodes: readonly Section[]): Promise<void> {
  const { host } = file;
  const name = instanceOf(file) ?? (needsHostNames(file) ? host.hostname : undefined);
  if (name === undefined) return;
  const network = lineIn(ringsOf(file)[0]!, 'bindnetaddr');
  const bound = network && (await boundAddress(file, network));
  const addresses = nodes.map((node) => ({ ring0Address: lineIn(node, 'ring0_addr')!.value }));
  const exact = addresses.findIndex(({ ring0Address }) => ring0Address === bound);
  const position = exact >= 0 ? exact : await findLocalNode(addresses, host, new NameResolver(host));
  if (position !== undefined) set(nodes[position]!, 'name', name);
}

/** The address itself if this host has it, or else the first in its network. The kernel lists floating addresses after that one. */
async function boundAddress({ host, report }: Translation, line: Assignment): Promise<string | undefined> {
  const written = readBare('address', { ...line, key: 'totem.interface.bindnetaddr' }, report);
  const network = (await new NameResolver(host).one(written, 'ipv4-6'))?.address;
  if (network === undefined) return undefined;
  // A host has every address of 127.0.0.0/8, but lists only one.
  if (familyOf(network) === 4 && scopeOf(network) === 'loopback' && !network.endsWith('.0')) return network;
  const own = host.localAddresses();
  if (own.some(({ address }) => withoutZone(address) === withoutZone(network))) return network;
  return own.find((local) => isOnNetworkOf(network, local))?.address;
}
