/** The requests of `ControlRequest.MANAGE`, as JSON. They bypass the ring's services, so that no token reaches a recording. */
export type ManageRequest =
  /** `text` is the file in base64; if missing, the daemon's own file is pushed. `name` is for messages. */
  | { readonly kind: 'push'; readonly text?: string; readonly name?: string; readonly allowDown: boolean }
  | { readonly kind: 'remove'; readonly nodeId: number }
  | { readonly kind: 'tokens'; readonly count: number; readonly lifetimeMs: number }
  | { readonly kind: 'revoke' };

export interface ManageReplies {
  push: { readonly version: number; readonly notes: readonly string[] };
  remove: { readonly version: number; readonly isLocal: boolean };
  tokens: { readonly tokens: readonly string[]; readonly address: string; readonly port: number };
  revoke: { readonly count: number };
}

/** The limit of outstanding tokens on one node. */
export const MAX_TOKENS = 64;

export const NOT_MANAGED =
  'this node does not manage its configuration: add "system { manage_config: yes }" to the file of every ring node and restart ' +
  'them one at a time, or edit the files by hand (docs/operating/changing-a-cluster.md)';
