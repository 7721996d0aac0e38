import type { FrameMemory } from '../net/frame-memory.js';
import { Assembly } from './assembly.js';
import { DuplicateWindow } from './duplicates.js';
import type { HostLink } from './host-link.js';
import { RelayPath } from './relay-path.js';

/** Another node, over all its links. */
export class RemoteHost {
  /** In the order of their numbers. */
  readonly links: HostLink[] = [];
  /** The links that messages to it take; see `routeTo`. Empty while they are relayed. */
  route: readonly HostLink[] = [];
  /** The links that forwarded packets take: the best one that is up, or else all. */
  directLinks: readonly HostLink[] = [];
  readonly path = new RelayPath();
  /** Messages to it take `path.via`. */
  isRelayed = false;
  readonly window = new DuplicateWindow();
  readonly partials: Assembly;
  /** Some link to the host is up, or a relay reaches it, so its data is accepted. */
  isAccepted = false;
  /** The host has answered this node since this node started. */
  wasReached = false;

  constructor(
    readonly nodeId: number,
    frames: FrameMemory,
  ) {
    this.partials = new Assembly(frames, this.window);
  }

  get isReachable(): boolean {
    return this.route.length > 0 || this.isRelayed;
  }

  linkOf(number: number): HostLink | undefined {
    return this.links.find(({ link }) => link.number === number);
  }

  /** Handles the sequence number of a PING or a probe, which may show that the host has restarted. */
  pinged(seq: number, timed: boolean, over: HostLink): void {
    if (this.window.ping(seq, timed, over.link.number)) this.partials.reset();
  }

  /** Discards the duplicate window and all partial messages. */
  forget(): void {
    this.window.reset();
    this.partials.reset();
  }
}
