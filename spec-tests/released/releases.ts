export interface Release {
  /** The name that users read, in the changelog, the manual and messages. Two releases can have the same. */
  readonly version: string;
  /** Also the name of the folder with its `.proto` files, and with `state.tar.gz`, which write-node-state.ts writes. */
  readonly commit: string;
  /** The record of its interface, which write.ts prints. */
  readonly report: string;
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

/** Oldest first. Their programs and files must keep working, and their daemons must be able to share a ring with today's. */
export const RELEASES: readonly Release[] = [
  { version: '0.1', commit: '93b2798', report: '0.1.0.json', hasClusterMap: false, hasDurableState: false },
  { version: '0.2', commit: '4eb924b', report: '4eb924b.json', hasClusterMap: true, hasDurableState: false },
  { version: '0.3', commit: '9951e65b', report: '9951e65b.json', hasClusterMap: true, hasDurableState: true },
  {
    version: '0.4.0',
    commit: '2106772f',
    report: '2106772f.json',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
  },
  {
    version: '0.5.0',
    commit: 'd0e71a93',
    report: 'd0e71a93.json',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
  },
  {
    version: '0.5.0',
    commit: 'e5bd3d22',
    report: 'e5bd3d22.json',
    hasClusterMap: true,
    hasDurableState: true,
    hasServiceState: true,
    hasDeployments: true,
    hasKeptResults: true,
  },
  {
    version: '0.6.0',
    commit: 'f1d3a497',
    report: 'f1d3a497.json',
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
];

/** The release from which most clusters upgrade. */
export const PREVIOUS_RELEASE = RELEASES.at(-1)!;

/** The commit of the first release with this version, for a test of what that release lacks. */
export function commitOf(version: string): string {
  const release = RELEASES.find((each) => each.version === version);
  if (release === undefined) throw new Error(`RELEASES has no version ${version}`);
  return release.commit;
}

/** The releases that an upgrade test begins with: the oldest that has its subject, and the last two. */
export function upgradeSources(oldest: string): Release[] {
  return RELEASES.filter(({ commit }, at) => commit === commitOf(oldest) || at >= RELEASES.length - 2);
}

/** The first release with this version, and all later ones. */
export function releasesFrom(version: string): Release[] {
  return RELEASES.slice(RELEASES.findIndex(({ commit }) => commit === commitOf(version)));
}
