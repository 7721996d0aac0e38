import type { Clock } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { ConfiguredNode, Device, DeviceUse } from '../configuration/types.js';
import { EvidenceTable } from '../evidence/table.js';
import { MAX_OUTPUT_LENGTH, type AgentCall, type AgentWork } from './agents.js';
import { parseMetadata, type AgentMetadata } from './metadata.js';
import { hasChangedState, wasAlreadyOff } from './output.js';
import { addressOf, mayBeMissing, plugsOf, portsIn, unlistedPlug, wrongTargets, type Port } from './plugs.js';

const METADATA_TIMEOUT_MS = 10_000;
/** A fencing waits no longer for a list that has been outstanding for this time. */
const LIST_WAIT_MS = 3000;

interface Listing {
  /** The last complete list. */
  ports?: Port[];
  /** The time of the oldest request that the agent has not answered. */
  askedAt?: number;
  /** The error of the last request. */
  error?: string | undefined;
}

/** The agents' metadata and the devices' lists of ports. Each node reads them ahead, so that a fencing need not wait for them. */
export class Inventory {
  readonly evidence = new EvidenceTable();
  metadataRead: () => void = () => undefined;
  /** By agent. `hasAnswered` without `metadata`: the agent has none. */
  private readonly agents = new Map<string, { metadata: AgentMetadata | undefined; hasAnswered: boolean }>();
  /** The agents that have no metadata yet, because their last call timed out. */
  private readonly timedOut = new Set<string>();
  /** By `addressOf`. */
  private readonly listings = new Map<string, Listing>();
  /** Kept until its inputs change, because it compares all pairs of nodes. */
  private checked: { readonly nodes: readonly ConfiguredNode[]; readonly wrongTargets: string[] } | undefined;

  constructor(private readonly clock: Clock) {}

  /** By what is known so far; it asks no agent. */
  wrongTargets(nodes: readonly ConfiguredNode[]): readonly string[] {
    const metadataOf = ({ device }: DeviceUse) => this.knownMetadata(device);
    if (this.checked?.nodes !== nodes)
      this.checked = { nodes, wrongTargets: wrongTargets(nodes, metadataOf, (use) => this.portsOf(use)) };
    return this.checked.wrongTargets;
  }

  knownMetadata({ agent }: Device): AgentMetadata | undefined {
    return this.agents.get(agent)?.metadata;
  }

  hasTimedOut({ agent }: Device): boolean {
    return this.timedOut.has(agent);
  }

  wasAsked({ agent }: Device): boolean {
    return this.agents.has(agent);
  }

  /** Undefined if the agent gives none. */
  *metadataOf(device: Device): AgentWork<AgentMetadata | undefined> {
    if (!this.wasAsked(device)) yield* this.readMetadata(device);
    return this.agents.get(device.agent)!.metadata;
  }

  /** Asks again if the agent could not start or has timed out. Returns whether it has answered. */
  *ensureMetadata(device: Device): AgentWork<boolean> {
    if (this.agents.get(device.agent)?.hasAnswered !== true) yield* this.readMetadata(device);
    return this.agents.get(device.agent)!.hasAnswered;
  }

  /** The agent gets no parameters, so it reaches no device and waits for none. */
  *readMetadata({ agent }: Device): AgentWork<void> {
    const use = { device: { name: `metadata of ${agent}`, agent, parameters: [] }, parameters: [] };
    const { exitCode, output, hasTimedOut } = yield { use, action: 'metadata', timeoutMs: METADATA_TIMEOUT_MS };
    const metadata = attempt(() => parseMetadata(agent, output)) ?? this.agents.get(agent)?.metadata;
    this.agents.set(agent, { metadata, hasAnswered: metadata !== undefined || exitCode !== undefined });
    if (hasTimedOut === true && metadata === undefined) this.timedOut.add(agent);
    else this.timedOut.delete(agent);
    this.checked = undefined;
    this.metadataRead();
  }

  /** Undefined if the line's device has never given a list. */
  portsOf(use: DeviceUse): Port[] | undefined {
    return this.listings.get(addressOf(use))?.ports;
  }

  /** The error if the line's plug is not in its device's list, or if the device has failed to give one. */
  plugError(use: DeviceUse): string | undefined {
    const { ports, error } = this.listings.get(addressOf(use)) ?? {};
    if (ports !== undefined || error === undefined || mayBeMissing(use)) return unlistedPlug(use, ports);
    return `the plug may not exist, because the device has given no list: ${error}`;
  }

  /** Asks each device on which these lines have a plug for its list, if its agent has that action. */
  *readPorts(uses: readonly DeviceUse[], urgency: Pick<AgentCall, 'isUrgent' | 'timeoutMs'> = {}): AgentWork<void> {
    const withPlugs = uses.filter((use) => plugsOf(use).length > 0);
    for (const [address, { device, parameters }] of new Map(withPlugs.map((use) => [addressOf(use), use]))) {
      if ((yield* this.metadataOf(device))?.actions.includes('list') !== true) continue;
      const listing = this.listings.get(address) ?? {};
      this.listings.set(address, listing);
      const startedAt = this.clock.now();
      listing.askedAt ??= startedAt;
      const use = { device, parameters: parameters.filter(([name]) => name !== 'plug' && name !== 'port') };
      const { exitCode, output, text } = yield { use, action: 'list', ...urgency };
      listing.error = exitCode === 0 ? undefined : text;
      const isPrompt = exitCode !== undefined && this.clock.now() < startedAt + LIST_WAIT_MS;
      if (exitCode === 0 || isPrompt) delete listing.askedAt;
      // Long output may have been cut, and agents that cannot list print nothing or a notice.
      const ports = exitCode === 0 && output.length < MAX_OUTPUT_LENGTH / 2 ? portsIn(output, use) : [];
      if (ports.length > 0) listing.ports = ports;
      this.checked = undefined;
    }
  }

  /** For a line whose agent has reported a success with this output: the error if its plug does not exist. */
  *verifyPlug(use: DeviceUse, output: string): AgentWork<string | undefined> {
    // A device may accept a name that it lists in another form. With several plugs, the report covers only one of them.
    if (hasChangedState(output) && plugsOf(use).length === 1) return undefined;
    const listing = this.listings.get(addressOf(use));
    if (wasAlreadyOff(output) && listing?.ports === undefined && !mayBeMissing(use)) {
      yield* this.readPorts([use], { isUrgent: true });
      return this.plugError(use);
    }
    const isFirst = listing === undefined || (listing.ports === undefined && listing.askedAt !== undefined);
    const timeoutMs = Math.floor(
      LIST_WAIT_MS - (listing?.askedAt === undefined ? 0 : this.clock.now() - listing.askedAt),
    );
    // The plug may be newer than the list.
    if (unlistedPlug(use, listing?.ports) !== undefined) yield* this.readPorts([use], { isUrgent: true });
    else if ((isFirst || wasAlreadyOff(output)) && timeoutMs > 0)
      yield* this.readPorts([use], { isUrgent: true, timeoutMs });
    return unlistedPlug(use, this.portsOf(use));
  }
}
