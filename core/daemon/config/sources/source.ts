import type { Logger } from '../../../base/logger.js';
import type { ClusterElement } from '../cluster-conf/element.js';
import type { Section } from '../directive-tree.js';
import type { Report } from '../errors.js';

/** A source's content in its native format: the sections of a corosync.conf, or the tree of a cluster.conf. */
export type SourceContent = { readonly root: Section } | { readonly cluster: ClusterElement };

/** The node that watches a source. */
export interface Watcher {
  /** The `config_version` in use. */
  version(): bigint;
  readonly log: Pick<Logger, 'log'>;
}

/** A source of configuration. A user's module provides the same two functions: see docs/reference/node/configuration-sources.md. */
export interface ConfigSource {
  /** Identifies the source in messages, and for `sourceOf`. */
  readonly name: string;
  /** The directory with further files, if any: `uidgid.d` and plugins. */
  readonly directory?: string;
  /**
   * The current text of a corosync.conf or a cluster.conf. A source without lines returns the tree, so that errors name its own places.
   * @throws ConfigError if the source cannot be read
   */
  read(report: Report): Promise<Buffer | SourceContent>;
  /** Calls `changed` for each new configuration, until the returned function is called. Without it, a change needs a reload. */
  watch?(changed: () => void, watcher: Watcher): () => void;
}
