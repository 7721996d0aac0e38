import type { ClusterConfig } from '../../daemon/config/model.js';
import type { KeyRing } from '../../daemon/encryption/key-ring.js';
import { payloadBytes } from '../../totem/knet/sizes.js';
import { ok, problem, unchecked, warning, type Finding } from './finding.js';
import { MAX_IP_BYTES, type Path } from './path.js';
import type { LinkSurvey } from './survey.js';

/** Fewer lost probes may be chance. */
const MIN_LOST = 2;
const CIPHER_BLOCK = 16;

/** The MTU and the round trip of one link, by ICMP if it passes and otherwise by knet's own packets. */
export function pathFindings(config: ClusterConfig, keys: KeyRing | undefined, link: LinkSurvey): Finding[] {
  const { echo, answered, view } = link;
  const path = typeof echo === 'object' ? echo : answered;
  if (path !== undefined) {
    // A firewall may treat large UDP packets differently, or limit the rate of ICMP. knet's probes are exact to a cipher block.
    const mtu = answered !== undefined && answered.mtu + CIPHER_BLOCK <= path.mtu ? answered.mtu : path.mtu;
    return [
      mtuFinding(config, link, mtu),
      roundTripFinding(config, path.roundTripMs),
      ...lossFindings(answered ?? path),
    ];
  }
  const why = echo === 'silent' ? 'the host does not answer ping' : 'this user may not send ping';
  const remedy = echo === 'silent' ? 'allow ICMP echo between the nodes' : 'run this command as root';
  const noMtu = unchecked('mtu', `the path MTU is not known: ${why}`, remedy);
  if (view?.up !== true) return [noMtu, unchecked('round-trip', `the round trip is not known: ${why}`, remedy)];
  const roundTrip = roundTripFinding(config, view.latencyUs / 1000);
  if (keys === undefined || config.totem.knetMtu > 0) return [noMtu, roundTrip];
  const full = payloadBytes(link.interfaceMtu, link.address.includes(':') ? 6 : 4, keys.overhead);
  return [mtuFinding(config, link, link.interfaceMtu - Math.max(0, full - view.mtu)), roundTrip];
}

function mtuFinding({ totem }: ClusterConfig, { interfaceMtu }: LinkSurvey, mtu: number): Finding {
  const passes = `packets of up to ${mtu} bytes pass`;
  const raise = 'raise the MTU of the switches, tunnels and interfaces in between';
  const [directive, needed] = totem.transport === 'knet' ? ['knet_mtu', totem.knetMtu] : ['netmtu', totem.netMtu];
  if (mtu >= Math.min(interfaceMtu, MAX_IP_BYTES)) return ok('mtu', passes);
  if (mtu < needed) {
    const text = `only ${passes}, and totem.${directive} is ${needed}: large messages do not arrive`;
    return problem('mtu', text, `${raise}, or set "${directive}: ${mtu}" on all nodes`);
  }
  if (needed > 0) return ok('mtu', `${passes}, enough for totem.${directive}`);
  const text = `only ${passes}, and the interface's MTU is ${interfaceMtu}: traffic stalls until knet has adapted, which Corosync may fail to do`;
  return warning('mtu', text, `${raise}, or lower the interface's MTU to ${mtu}`);
}

/** The limits are those of the warnings in `chorale status`. */
function roundTripFinding({ totem, nodes }: ClusterConfig, roundTripMs: number): Finding {
  const text = `the round trip takes ${roundTripMs < 1 ? 'less than 1' : Math.round(roundTripMs)} ms`;
  const rounded = (ms: number): number => Math.ceil(ms / 100) * 100;
  const { hostTimeoutMs, tokenMs } = totem;
  // The token makes one hop for each node.
  const rotationMs = (nodes.length * roundTripMs) / 2;
  if (4 * rotationMs > tokenMs) {
    const why = `${text}, so the token may need ${Math.round(rotationMs)} ms of its timeout of ${tokenMs} ms`;
    const finding = rotationMs > tokenMs / 2 ? problem : warning;
    return finding('round-trip', why, `set "token: ${rounded(5 * rotationMs)}" or more on all nodes`);
  }
  if (hostTimeoutMs > 0 && 3 * roundTripMs > hostTimeoutMs) {
    const why = `${text}, too long for leases of ${hostTimeoutMs} ms`;
    return problem('round-trip', why, `set "host_timeout: ${rounded(4 * roundTripMs)}" or more on all nodes`);
  }
  return ok('round-trip', text);
}

function lossFindings({ sent, lost }: Path): Finding[] {
  if (lost < MIN_LOST) return [];
  const remedy = 'look for errors in "ip -s link" on both nodes, and for an overloaded network or a rate limit';
  return [warning('round-trip', `${lost} of ${sent} probes were lost`, remedy)];
}
