import type { NodeReport } from '../../daemon/node-report.js';
import { ok, problem, unchecked, warning, type Finding } from './finding.js';
import { clockFinding, clockOffset, diskFinding, fileFindings, settingsFinding } from './node-findings.js';
import { pathFindings } from './path-findings.js';
import type { LinkSurvey, PeerSurvey, Surveyor } from './survey.js';

/** `isPathBroken`: the MTU or the round trip to some peer breaks the ring, for the other peers too. */
type Context = Surveyor & { readonly isPathBroken: boolean };

const SAME_KEY =
  'copy one key file to all nodes, give them the same transport, crypto_cipher and crypto_hash, and restart';
const OTHER_NODELIST =
  'if it has removed this node, as "chorale recover" does, and both sides are quorate, this is a split brain: power one side off, ' +
  'and see docs/guides/operators/repair.md. Otherwise make the nodelist the same on all nodes, and run "chorale cfg reload"';
const SAME_FILE = 'copy its file here, and compare the two with "chorale config FILE FILE"';

/** Interprets the observations of the peers. */
export function peersFindings(surveyor: Surveyor, peers: readonly PeerSurvey[]): Finding[] {
  const { config, keys } = surveyor;
  const paths = peers.flatMap(({ links }) => links.flatMap((link) => pathFindings(config, keys, link)));
  const isPathBroken = paths.some(({ status }) => status === 'problem');
  return peers.flatMap((peer) => peerFindings({ ...surveyor, isPathBroken }, peer));
}

function peerFindings(surveyor: Context, peer: PeerSurvey): Finding[] {
  const { config, keys } = surveyor;
  const report = peer.links.map((link) => link.report).find((one) => typeof one === 'object');
  const key = keyFinding(surveyor, peer, report);
  const ofLinks = peer.links.flatMap((link) => {
    const ring = ringPortFinding(surveyor, peer, link, key.status === 'problem', report);
    const more = isUnreachable(link, peer) ? [] : [...tcpFindings(peer, link), ...pathFindings(config, keys, link)];
    return [ring, ...more].map((finding) => (config.totem.links ? { ...finding, link: link.link } : finding));
  });
  if (peer.links.length === 0) {
    ofLinks.push(unchecked('ring-port', 'no link to it can be probed', 'correct the addresses and interfaces first'));
  }
  const all = [...ofLinks, ...membershipFindings(surveyor, peer), key, ...reportFindings(surveyor, peer, report)];
  return all.map((finding) => ({ ...finding, nodeId: peer.node.nodeId }));
}

function works({ view, answered }: LinkSurvey, { isMember }: PeerSurvey): boolean {
  return view?.up ?? (isMember || answered !== undefined);
}

/** This node or the peer stays outside the ring because it flaps, which the daemon's own warning says. */
function eitherWaits(overview: Surveyor['overview'], peer: number): boolean {
  const both = [peer, overview?.status.nodeId];
  return overview?.health?.nodes.some(({ nodeId, waitMs }) => waitMs > 0 && both.includes(nodeId)) === true;
}

function isUnreachable(link: LinkSurvey, peer: PeerSurvey): boolean {
  const { echo, tcp, udp, heard } = link;
  const isHeard = heard !== undefined && heard.readable + heard.unreadable > 0;
  const answers =
    typeof echo === 'object' || udp === 'refused' || !['silent', 'unreachable', 'local-error'].includes(tcp);
  return !works(link, peer) && !isHeard && !answers;
}

function ringPortFinding(
  { config, overview, isStopped, isPathBroken }: Context,
  peer: PeerSurvey,
  link: LinkSurvey,
  keyDiffers: boolean,
  report: NodeReport | undefined,
): Finding {
  const { address, port, tcp, udp, heard } = link;
  const where = `UDP port ${port} of ${address}`;
  const open = `allow UDP port ${port} in both directions, in the firewalls of both nodes and between them`;
  const runs = peer.isMember || peer.links.some((one) => one.tcp === 'chorale' || one.view?.heard || works(one, peer));
  if (peer.hasEnded) {
    return problem('ring-port', `nothing listens on ${where}: its daemon has ended`, 'read its log, and start it');
  }
  const isStalled = (overview?.tokenAgeMs ?? 0) > config.totem.tokenMs / 3;
  if (works(link, peer) && tcp === 'refused' && isStalled) {
    const text = `${where} answered until the token stopped, and its daemon may have ended`;
    return unchecked('ring-port', text, 'run this command again when the ring has formed');
  }
  if (works(link, peer)) return ok('ring-port', `${where} answers`);
  if (tcp === 'local-error') {
    const text = `this host cannot send to ${address} (${link.localError}), so the state of that node is unknown`;
    return problem('ring-port', text, "check this host's routes and firewall, and the address in the nodelist");
  }
  if (isUnreachable(link, peer) && (link.echo === 'silent' || udp === 'unreachable')) {
    if (runs) {
      const text = `${address} answers nothing: the path is broken, unless the host has just failed`;
      return problem('ring-port', text, `check the cables, the routes and the address in the nodelist; and ${open}`);
    }
    const remedy = `check that the host is up, its cable, the routes and the address in the nodelist; and ${open}`;
    return problem('ring-port', `${address} answers nothing: the host is down, or a firewall drops everything`, remedy);
  }
  if (tcp === 'closed') {
    const text = `the daemon at ${address} does not have ${link.localAddress} in its nodelist`;
    return problem('settings', text, OTHER_NODELIST);
  }
  if (udp === 'refused' && !runs && tcp !== 'mute') {
    const remedy = `start its daemon; if that runs, compare its mcastport and address with this file, and ${open}`;
    return problem('ring-port', `nothing listens on ${where}, or a firewall rejects it`, remedy);
  }
  if (udp === 'refused' || udp === 'unreachable')
    return problem('ring-port', `${where} is rejected by a firewall`, open);
  if (tcp === 'mute') {
    const text = `a program at ${address} accepts connections on port ${port}, and does not respond`;
    return problem('daemon', text, 'see whether its daemon is stopped by a signal or starved of CPU time');
  }
  if (keyDiffers) return unchecked('ring-port', `${where} cannot answer a node with another key`, 'correct that first');
  if (report !== undefined && differsInProtocol(config.totem.transport, config.totem.cryptoCipher, report)) {
    return unchecked('ring-port', `${where} cannot answer a node with other settings`, 'correct those first');
  }
  if (heard?.nodeId !== undefined) {
    const text = `its packets arrive here, but it does not answer on ${where}`;
    return problem('ring-port', text, `${open}; and check that its nodelist has this node's id and address`);
  }
  if (overview === undefined && (heard === undefined || config.totem.transport !== 'knet')) {
    const arrive = heard !== undefined && heard.readable > 0 ? ', but its packets arrive here' : '';
    const text = `only a running choraled can tell whether ${where} is open${arrive}`;
    const otherwise = 'run this command as root; with Corosync see "corosync-cfgtool -s"';
    const remedy = isStopped ? 'start choraled here, and run this command again' : otherwise;
    return unchecked('ring-port', text, remedy);
  }
  // Without knet, only membership shows that the port is open.
  if (config.totem.transport !== 'knet' && isPathBroken) {
    return unchecked(
      'ring-port',
      `${where} cannot be checked while no ring holds`,
      'correct the MTU or the timeouts first',
    );
  }
  if (config.totem.transport !== 'knet' && eitherWaits(overview, peer.node.nodeId)) {
    const text = `${where} cannot be checked while a flapping node waits`;
    return unchecked('ring-port', text, 'run this command again after the wait');
  }
  if (runs) return problem('ring-port', `its daemon runs, but packets to or from ${where} are dropped`, open);
  if (tcp === 'refused') {
    const text = `${where} does not answer, and TCP is refused: its daemon is stopped, unless a firewall drops or rejects the packets`;
    return problem(
      'ring-port',
      text,
      `start its daemon; if that runs, compare nodelist, transport and key, and ${open}`,
    );
  }
  const text = `${where} does not answer: a firewall drops the packets, or the node ignores this one`;
  return problem(
    'ring-port',
    text,
    `${open}; then check that its daemon runs, with the same nodelist, transport and key`,
  );
}

function differsInProtocol(transport: string, cipher: string, { settings }: NodeReport): boolean {
  return settings['totem.transport'] !== transport || settings['totem.crypto_cipher'] !== cipher;
}

function tcpFindings(peer: PeerSurvey, link: LinkSurvey): Finding[] {
  const { address, port, tcp } = link;
  const where = `TCP port ${port} of ${address}`;
  const remedy = `allow TCP port ${port} between the nodes`;
  const isChorale = peer.links.some((one) => one.tcp === 'chorale');
  if (tcp === 'chorale') return [ok('tcp-port', `Chorale answers on ${where}`)];
  if (tcp === 'local-error')
    return [unchecked('tcp-port', `this host cannot probe ${where}: ${link.localError}`, 'correct that first')];
  if (tcp === 'closed' || tcp === 'mute') return [];
  if (tcp === 'refused' && !isChorale) {
    const text = `${where} refuses connections, which is normal if the node runs Corosync`;
    return works(link, peer) ? [unchecked('tcp-port', text, `if it runs Chorale, ${remedy}`)] : [];
  }
  const text = `${where} is blocked, so a killed daemon is detected only by timeouts`;
  return [warning('tcp-port', text, isChorale ? remedy : `${remedy}; Corosync does not need it`)];
}

function membershipFindings({ overview }: Surveyor, { node, isMember, links }: PeerSurvey): Finding[] {
  const otherId = links.map(({ heard }) => heard?.nodeId).find((id) => id !== undefined && id !== node.nodeId);
  if (otherId !== undefined) return [problem('settings', `its packets have the node id ${otherId}`, SAME_FILE)];
  if (isMember || eitherWaits(overview, node.nodeId) || !links.some(({ view }) => view?.up)) return [];
  const remedy = 'if this lasts, run this command on the other nodes too, and compare nodelist and config_version';
  return [problem('daemon', 'it answers, but is not on the ring of this node', remedy)];
}

function keyFinding({ config, keys }: Surveyor, peer: PeerSurvey, report: NodeReport | undefined): Finding {
  const { links, isMember, isUndecryptable } = peer;
  const isEncrypted = config.totem.keySource !== undefined;
  const same = ok('key', isEncrypted ? 'it has the same key' : 'neither node encrypts');
  if (isMember || links.some((link) => works(link, peer) || (link.heard?.readable ?? 0) > 0)) return same;
  if (report !== undefined) return same;
  if (links.some((link) => link.report === 'cleartext')) {
    return problem('key', 'it does not encrypt, and this node does, according to its unauthenticated report', SAME_KEY);
  }
  if (links.some((link) => link.report === 'other key')) {
    return problem('key', isEncrypted ? 'it has another key' : 'it encrypts, and this node does not', SAME_KEY);
  }
  if (isUndecryptable || links.some(({ heard }) => (heard?.unreadable ?? 0) > 0)) {
    return problem('key', 'its packets cannot be read: it has another key, cipher or transport', SAME_KEY);
  }
  if (keys === undefined) return unchecked('key', "this node's key cannot be read", 'run this command as root');
  return unchecked(
    'key',
    'no packet of it has arrived that would show its key',
    'compare "sha256sum" of the key files',
  );
}

function reportFindings(
  { config, aheadMs = 0 }: Surveyor,
  { node, links, isMember }: PeerSurvey,
  report: NodeReport | undefined,
): Finding[] {
  if (report !== undefined) {
    const { askedMs } = links.find((link) => link.report === report)!;
    const clock = clockFinding(clockOffset(report.nowMs - aheadMs, askedMs));
    return [
      settingsFinding(config, node.nodeId, report, isMember),
      ...fileFindings(config, report),
      diskFinding(report.disk),
      clock,
    ];
  }
  let why = 'no Chorale daemon answers on its TCP port, and Corosync does not tell them';
  if (links.some(({ tcp }) => tcp === 'chorale')) why = 'its daemon tells them only to nodes with its key';
  if (links.some((link) => link.report === 'cleartext')) why = 'its report is unauthenticated';
  return [unchecked('settings', `its settings, its clock and its state directory are not known: ${why}`, SAME_FILE)];
}
