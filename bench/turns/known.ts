export interface KnownTurn {
  /** Matches "SCENARIO: ROW". */
  readonly rows: RegExp;
  /** The highest figure on a busy machine. */
  readonly ms: number;
  readonly cause: string;
}

const known = (rows: RegExp, ms: number, cause: string): KnownTurn => ({ rows, ms, cause });

/** The turns that can exceed the limit. The first match counts. docs/reference/performance.md has the same list. */
export const KNOWN_TURNS: readonly KnownTurn[] = [
  known(/^cluster suite: preview/, 80, 'a configuration is read in one step'),
  known(/^(cluster suite: cman|core: votequorum\.0)/, 50, 'each of 300 changes is sent to 300 trackers at once'),
  known(/^cluster suite: fence/, 65, 'the fence service handles all messages of a token at once'),
  known(/^(amf|cluster suite): an operator/, 100, "a service's status is built in one step"),
  known(/^(map|msg|ckpt): an operator/, 40, "a daemon's first status runs code that is not compiled yet"),
  known(/^(amf|lck|locks|evt|msg|ckpt): control\.DUMP/, 100, "the services' dumps are built in one step"),
  known(/^cluster suite/, 50, 'placing, starting, listing and transferring all services take one step each'),
  known(
    /^amf( with fencing)?: (configure|preview)/,
    85,
    'Node.js copies the parsed configuration from its thread in one step',
  ),
  known(/^map: a node/, 65, 'a joining node loads the parts of a snapshot as they arrive, several in one turn'),
  known(/^recovery: REPAIR/, 55, "a repair copies the snapshot's references, and loads several parts, in one turn"),
  known(/^amf: restore/, 105, 'AMF stops, restarts and restores its stored configuration'),
  known(/^upgrade: import/, 85, 'the shared keys of an earlier release are encoded and sent in one step'),
  known(/^cpg: a node/, 190, 'the shared memory of 300 clients grows for the same event'),
  known(
    /^(locks: (acquire|holder|a node)|lck: open|ckpt: (open, a|100,000)|defined: change)/,
    70,
    'V8 enlarges a hash table of 65,536 entries or more in one step',
  ),
  known(
    /^(map: (100,000|transact)|defined: 10,000)/,
    45,
    'a change of 1000 keys or 1 MiB, and the start of a snapshot or a digest, share a turn',
  ),
  known(
    /^(amf|lck|evt|msg|ckpt): (a node|departing)/,
    45,
    'the first batch of a transfer runs during synchronization, in code that is not optimized yet',
  ),
];
