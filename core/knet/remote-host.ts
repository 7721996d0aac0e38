import type { FrameMemory } from '../net/frame-memory.js';
import { Assembly } from './assembly.js';
import { DuplicateWindow } from './duplicates.js';
import type { HostLink } from './host-link.js';

/** Another node, over all its links. */
export class RemoteHost {
  /** In the order of their numbers. */
  readonly links: HostLink[] = [];
  /** The links that messages to it take; see `routeTo`. */
  route: readonly HostLink[] = [];
  readonly window = new DuplicateWindow();
  readonly partials: Assembly;
  /** Some link to the host is up, so its data is accepted. */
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
    return this.route.length > 0;
  }

  /** Discards the duplicate window and all partial messages. */
  forget(): void {
    this.window.reset();
    this.partials.reset();
  }
}
