/** The hashes of the tokens that one `access` section's file has. */
export interface GrantTokens {
  /** The path of the file, which identifies the section. */
  readonly file: string;
  readonly digests: readonly Uint8Array[];
}

/** One call of a service with sessions, which the HTTP thread has encoded. */
export interface EncodedCall {
  /** The token file of the caller's section. */
  readonly file: string;
  readonly service: string;
  readonly operation: number;
  readonly kind: 'change' | 'read' | 'query';
  readonly body: Uint8Array;
}

export type CallMessage = EncodedCall & { readonly id: number };

export type CallOutcome = { readonly reply: Uint8Array } | { readonly code: string; readonly message: string };

/** The `access` sections, as the HTTP thread needs them. */
export interface Grants {
  readonly tokens: readonly GrantTokens[];
}

export type GatewayMessage = Grants | (CallOutcome & { readonly id: number });

/** The longest time for which a call waits for the cluster. */
export const CALL_TIMEOUT_MS = 15_000;
