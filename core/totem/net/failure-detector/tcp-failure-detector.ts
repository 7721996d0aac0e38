import type { Logger } from '../../../base/logger.js';
import type { Witness } from '../../../base/witness.js';
import { LivenessConnections, type Answers } from './liveness-connections.js';
import type { FailureDetectorLink, FailureDetectorOptions } from './options.js';

/** Detects that other daemons have exited, through TCP connections to them on all links. */
export class TcpFailureDetector implements Witness {
  private links: readonly LivenessConnections[] = [];
  private ended: ((nodeId: number) => void) | undefined;

  constructor(
    private options: FailureDetectorOptions,
    private readonly log: Logger,
    private readonly sources?: Answers,
    readonly isMuted = (): boolean => false,
  ) {}

  open(ended: (nodeId: number) => void): void {
    this.ended = ended;
    this.configure(this.options);
  }

  /** Applies new links and peers. */
  configure(options: FailureDetectorOptions): void {
    this.options = options;
    if (this.ended === undefined) return;
    const known = ({ localAddress, port }: FailureDetectorLink): LivenessConnections | undefined =>
      this.links.find(({ link }) => link.localAddress === localAddress && link.port === port);
    const kept = options.links.map((link) => known(link) ?? this.openLink(link));
    for (const connections of this.links) if (!kept.includes(connections)) connections.close(true);
    this.links = kept;
    kept.forEach((connections, place) => {
      const addresses = new Map<number, string>();
      for (const { nodeId, addresses: all } of options.peers) {
        const address = all[place];
        if (address !== undefined) addresses.set(nodeId, address);
      }
      connections.setPeers(addresses);
    });
  }

  /** Whether an exit of this node's process would be detected at once. */
  hasLivenessConnection(nodeId: number): boolean {
    return this.links.some((connections) => connections.has(nodeId));
  }

  close(): void {
    this.ended = undefined;
    for (const connections of this.links) connections.close();
    this.links = [];
  }

  private openLink(link: FailureDetectorLink): LivenessConnections {
    const cannotListen = (why: string): void =>
      this.log.log(
        'warning',
        `Cannot listen on TCP port ${link.port} of ${link.localAddress} (${why}): if this daemon is killed, the other nodes detect it only by timeouts`,
      );
    const ended = (nodeId: number): void => {
      if (!this.isMuted()) this.ended?.(nodeId);
    };
    return new LivenessConnections(link, ended, cannotListen, this.sources);
  }
}
