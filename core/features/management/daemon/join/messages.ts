import type { JoinToken, SponsorMessage } from '../../protocol/join-channel.js';

/** From the daemon to the listener's thread. */
export type ListenerOrder =
  /** The tokens that are accepted now. Without any the port is closed. */
  | { readonly kind: 'tokens'; readonly tokens: readonly JoinToken[]; readonly addresses: readonly string[] }
  | { readonly kind: 'send'; readonly connection: number; readonly message: SponsorMessage };

/** From the thread to the daemon. It reports only connections that have proved to have a token. */
export type ListenerReport =
  /** The answer to each `tokens` order. */
  | { readonly kind: 'listening'; readonly problem?: string }
  | { readonly kind: 'opened'; readonly connection: number; readonly identity: string; readonly peer: string }
  | { readonly kind: 'message'; readonly connection: number; readonly message: object }
  | { readonly kind: 'closed'; readonly connection: number }
  /** A handshake has failed; `count` so far. */
  | { readonly kind: 'rejected'; readonly peer: string; readonly count: number };
