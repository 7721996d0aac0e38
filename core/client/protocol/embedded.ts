/** The messages between a program and the thread of its embedded node. */
import type { MessagePort } from 'node:worker_threads';

export type { EmbeddedSettings } from './embedded-settings.js';

export type StartFailure = 'INVALID_ARGUMENT' | 'ADDRESS_IN_USE' | 'STATE_DIR_IN_USE' | 'START_FAILED';

/** Each connection has its own port. */
export type ToNode =
  | {
      readonly kind: 'connect';
      readonly service: string;
      readonly port: MessagePort;
      /** One cell: the bytes of the events that the program has not taken yet. */
      readonly unread: Int32Array;
    }
  | { readonly kind: 'leave' };

export type FromNode =
  | { readonly kind: 'started' }
  | { readonly kind: 'failed'; readonly code: StartFailure; readonly text: string }
  | { readonly kind: 'log'; readonly lines: readonly string[] }
  /** The thread exits next. `reason` is missing if the program asked for it. */
  | { readonly kind: 'ended'; readonly reason?: string };

/** On a connection's port, towards the node. After a request with `wantsDrained` the program waits for `drained`. */
export interface PortRequest {
  readonly bytes: Uint8Array;
  readonly answered: boolean;
  readonly wantsDrained: boolean;
}

/** On a connection's port, towards the program, in lists. The first is `opened` or `ended`. */
export type PortAnswer =
  | { readonly kind: 'opened' | 'drained' }
  | { readonly kind: 'response' | 'event'; readonly bytes: Uint8Array }
  | { readonly kind: 'ended'; readonly code: number; readonly advice: string };
