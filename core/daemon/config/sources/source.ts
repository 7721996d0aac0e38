import type { ClusterElement } from '../cluster-conf/element.js';
import type { Section } from '../directive-tree.js';
import type { Report } from '../errors.js';

/** A source's content in its native format: the sections of a corosync.conf, or the tree of a cluster.conf. */
export type SourceContent = { readonly root: Section } | { readonly cluster: ClusterElement };

/** A source of configuration. Later steps are independent of the kind of source. */
export interface ConfigSource {
  /** Identifies the source in messages, and for `sourceOf`. */
  readonly name: string;
  /** The directory with further files, if any: `uidgid.d` and plugins. */
  readonly directory?: string;
  /**
   * Reads the current content, with the origin of each part.
   * @throws ConfigError if the source cannot be read or parsed
   */
  read(report: Report): Promise<SourceContent>;
  /**
   * Calls `changed` once for each version newer than the running one, until the returned function is called. A source without this
   * method needs an explicit reload.
   */
  watch?(running: () => bigint, changed: () => void): () => void;
}
