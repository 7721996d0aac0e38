export interface Release {
  /** The name that users read, in the changelog, the manual and messages. Two releases can have the same. */
  readonly version: string;
  /** Also the name of the folder with `state.tar.gz`, which write-node-state.ts writes. */
  readonly commit: string;
  /** The record of its interface, which write.ts prints. A release without one is supported only for its stored files. */
  readonly report?: string;
  /** Whether it stores the `cluster.` keys of cmap. */
  readonly hasClusterMap: boolean;
  /** Whether it has durable state and backups. write-state.ts records them in COMMIT.tar.gz. */
  readonly hasDurableState: boolean;
  /** Whether it has defined services, owner records and start records. write-service-state.ts records them. */
  readonly hasServiceState?: boolean;
  /** Whether it stores deployed services and AMF's configuration. write-deployed-state.ts records them. */
  readonly hasDeployments?: boolean;
  /** Whether that record also has idempotency results, running deadlines and the files of the fence service. */
  readonly hasKeptResults?: boolean;
  /** Whether that record also has pending effects, a frozen application and AMF's history. */
  readonly hasEffects?: boolean;
}

/** Oldest first. The files that they have stored must open. */
export const RELEASES: readonly Release[] = [
  { version: '0.1', commit: '93b2798', hasClusterMap: false, hasDurableState: false },
  { version: '0.2', commit: '4eb924b', hasClusterMap: true, hasDurableState: false },
  { version: '0.3', commit: '9951e65b', hasClusterMap: true, hasDurableState: true },
  {
    version: '0.4.0',
    commit: '2106772f',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
  },
  {
    version: '0.5.0',
    commit: 'd0e71a93',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
  },
  {
    version: '0.5.0',
    commit: 'e5bd3d22',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
    hasKeptResults: true,
  },
  {
    version: '0.6.0',
    commit: 'f1d3a497',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
    hasKeptResults: true,
    hasEffects: true,
  },
  {
    version: '0.7.0',
    commit: '96463253',
    report: '96463253.json',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
    hasKeptResults: true,
    hasEffects: true,
  },
  {
    version: '0.8.0',
    commit: '389c8fe9',
    report: '389c8fe9.json',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
    hasKeptResults: true,
    hasEffects: true,
  },
];

/** Their programs must keep working, and their daemons must share a ring with today's. Their folders also have their `.proto` files. */
export const SUPPORTED_RELEASES = RELEASES.filter((each): each is Release & { report: string } => 'report' in each);

/** The baseline of the tests that compare times. */
export const PREVIOUS_RELEASE = RELEASES.at(-1)!;

/** It differs most from today's code, so a test that has time for only one release takes it. */
export const OLDEST_SUPPORTED_RELEASE = SUPPORTED_RELEASES[0]!;

/** The newest release whose daemons are refused. */
export const LAST_REFUSED_RELEASE = RELEASES.findLast(({ report }) => report === undefined)!;
