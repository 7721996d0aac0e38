/** The names of Chorale's built-in services. votequorum is loaded only as the quorum provider, satellites and management only if configured. */
export const CORE_SERVICE_NAMES = [
  'cmap',
  'cfg',
  'cpg',
  'quorum',
  'votequorum',
  'pload',
  'mon',
  'wd',
  'evs',
  'confdb',
  'tuning',
  'clustermap',
  'coordination',
  'satellites',
  'management',
  'maintenance',
] as const;
