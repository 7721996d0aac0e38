/** As NodeJS.Signals, for programs without Node's types. */
export type SignalName = `SIG${string}`;

/** A request of a supervised process that its supervisor answers. */
export type Call =
  | { readonly sam: 'start' | 'stop' | 'failed' }
  | { readonly sam: 'store'; readonly data: Uint8Array | undefined }
  | { readonly sam: 'warn signal'; readonly signal: SignalName };

/** Messages from a supervised process to its supervisor, over Node's IPC channel. */
export type ToSupervisor = (Call & { readonly call: number }) | { readonly sam: 'heartbeat' };

/** The supervisor's reply to a call; a failure has a cs_error_t and a message. */
export interface FromSupervisor {
  readonly sam: 'answer';
  readonly call: number;
  readonly error?: { readonly code: number; readonly advice: string };
}

/** The environment variable that marks a supervised process; it holds `Supervised` as JSON. */
export const ENVIRONMENT = 'CHORALE_SAM';

export interface Supervised {
  readonly instance: number;
  readonly intervalMs: number;
  readonly cmap: boolean;
  /** In base64. */
  readonly data?: string;
}
