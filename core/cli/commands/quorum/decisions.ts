import type { QuorumChange, QuorumEvent, QuorumNodes } from '../../../client/quorum/index.js';

/** Whether the node is quorate, and the membership to which that applies. */
export interface QuorumDecision extends Pick<QuorumChange, 'quorate' | 'ringId' | 'members'> {
  /** A quorum provider is configured. Without one, every ring is quorate. */
  readonly provided: boolean;
}

/** Extracts the decisions from the quorum service's events, starting with the current one. */
export async function* decisions(
  events: AsyncIterable<QuorumEvent>,
  provided: boolean,
): AsyncGenerator<QuorumDecision, void, undefined> {
  let quorum: QuorumChange | undefined;
  let nodes: QuorumNodes | undefined;
  for await (const event of events) {
    if (event.kind === 'quorum') quorum = event;
    else nodes = event;
    if (provided) {
      if (event.kind === 'quorum') yield { ...event, provided };
    } else if (quorum !== undefined && nodes !== undefined) {
      // Without a provider, only the membership changes.
      yield { quorate: quorum.quorate, ringId: nodes.ringId, members: nodes.members, provided };
    }
  }
}
