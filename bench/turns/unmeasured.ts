/** The operations without a row, by the reason. */
export const UNMEASURED: Readonly<Record<string, readonly string[]>> = {
  'they end or drain a node, once': ['cfg.2', 'cfg.3', 'cfg.4', 'control.LEAVE', 'control.MAINTAIN', 'amf.departing'],
  'they need a managed cluster, and run one at a time': ['control.MANAGE', 'control.ROTATE_KEY'],
  'they need a damaged state, or that of an earlier release': [
    'control.ACCEPT_LOSS',
    'control.SKIP',
    'control.REPAIR',
    'map.import',
  ],
  'only libcpg sends them': ['cpg.ZERO_COPY_ALLOCATE', 'cpg.ZERO_COPY_FREE', 'cpg.ZERO_COPY_EXECUTE'],
  'they need satellites or several rings, which have their own benchmarks': [
    'satellites.LIST',
    'satellites.FOLLOW',
    'satellites.MOVE',
    'rings.STATUS',
  ],
  'only nodes send them, after a failure that the rows do not cause': [
    ...['amf.failed', 'amf.late', 'amf.fenced', 'rgmanager.release', 'rgmanager.settled'],
    ...['fence.demand', 'fence.readmit', 'fence.monitored', 'fence.expired', 'fence.external', 'fence.override'],
  ],
};
