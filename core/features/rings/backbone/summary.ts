import { Observations, type Summary, type SummaryRequest } from './announcement.proto.js';
import type { ConfirmedGateways } from './confirmed-gateways.js';
import type { Findings } from './findings.js';
import type { RefusedPeer } from './refused-peers.js';

/** The rest of a reply may take the other half of the longest datagram. */
const MAX_OBSERVATION_BYTES = 2048;

/** A gateway's answer to a member of its ring. While nothing changes and nothing is wrong, its size is constant. */
export function summaryOf(
  request: SummaryRequest,
  confirmed: ConfirmedGateways,
  findings: Findings,
  now: number,
): Summary {
  const fingerprints = confirmed.members.filter(({ isOfOwnRing }) => !isOfOwnRing).map((one) => one.fingerprint);
  const digest = fingerprints.reduce((sum, one) => (sum + one) >>> 0, 0);
  return {
    digest,
    fingerprints: digest === request.digest ? [] : fingerprints,
    ageMs: Math.ceil(now - confirmed.at),
    observations: encodeObservations(findings),
  };
}

function encodeObservations({ refused, otherVotes, paths, brokenLines }: Findings): Uint8Array {
  const notable = paths.filter(({ limit, relayed }) => limit !== undefined || relayed.length > 0);
  for (let most = 64; ; most >>= 1) {
    const bytes = Observations.encode({
      refused: refused.slice(0, most),
      otherVotes: otherVotes.slice(0, most),
      paths: notable.slice(0, most).map((one) => ({ ...one, paths: { ...one, reached: [] } })),
      brokenLines: brokenLines.slice(0, most).map(({ rings, pairs }) => ({ rings: [...rings], pairs: pairs.flat() })),
    });
    if (bytes.length <= MAX_OBSERVATION_BYTES) return bytes;
  }
}

/** Adds what a gateway has observed to a member's own findings. */
export function withObservations(own: Findings, observed: Observations): Findings {
  const refused = observed.refused.filter(({ address }) => !own.refused.some((one) => one.address === address));
  const paths = observed.paths.flatMap(({ paths, ...gateway }) =>
    paths === undefined || own.paths.some(({ nodeId }) => nodeId === gateway.nodeId) ? [] : { ...gateway, ...paths },
  );
  return {
    ...own,
    refused: [...own.refused, ...(refused as RefusedPeer[])].sort((a, b) => a.nodeId - b.nodeId),
    otherVotes: [...new Set([...own.otherVotes, ...observed.otherVotes])].sort(),
    paths: [...own.paths, ...paths],
    brokenLines: observed.brokenLines.map(({ rings: [one = '', other = ''], pairs }) => ({
      rings: [one, other],
      pairs: pairs.flatMap((nodeId, at) => (at % 2 === 1 ? [[pairs[at - 1]!, nodeId] as const] : [])),
    })),
  };
}
