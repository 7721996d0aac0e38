/** The capability `files`: text files on the node's machine that a plugin's settings name. */
export interface Files {
  /**
   * The current contents of a file; undefined if it does not exist. Throws an Error with the cause if it cannot be read. A relative
   * path is resolved against the directory of the node's configuration.
   */
  read(path: string): string | undefined;
  /** @internal Whether `read` gives another text than the file's bytes in UTF-8. */
  isTranscoded?(path: string): boolean;
  /** The names in a directory; none if it cannot be read. */
  list?(directory: string): readonly string[];
  /** The path of the node's configuration. */
  readonly configuration: string;
  /** A variable of the daemon's environment. */
  variable(name: string): string | undefined;
}
