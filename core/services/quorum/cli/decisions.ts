import type { QuorumChange, QuorumClient, QuorumNodes } from '../client/index.js';

/** Whether the node is quorate, and the membership to which that applies. */
export interface QuorumDecision extends Pick<QuorumChange, 'quorate' | 'ringId' | 'members'> {
  /** A quorum provider is configured. Without one, every ring is quorate. */
  readonly provided: boolean;
}

/** The current decision and, with `stop`, the later ones until it is aborted. */
export async function* decisions(client: QuorumClient, stop?: AbortSignal): AsyncGenerator<QuorumDecision, void> {
  const provided = (await client.type()) === 'set';
  const events = await client.track({ changes: stop !== undefined });
  stop?.addEventListener('abort', () => void events.return(), { once: true });
  if (stop?.aborted) return;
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
