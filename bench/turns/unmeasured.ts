/** The operations without a row, by the reason. */
export const UNMEASURED: Readonly<Record<string, readonly string[]>> = {
  'they need a damaged state, or that of an earlier release': [
    'control.ACCEPT_LOSS',
    'control.SKIP',
    'control.REPAIR',
    'map.import',
  ],
  'only nodes send them, and their handlers do the work of respond and serving': ['amf.late', 'amf.fenced'],
  'only a start of all nodes sends it, and its handler does the work of administer': ['amf.restore'],
  'they change one record, and need a watchdog, a failing device, a node outside the domain or the original tools': [
    'fence.demand',
    'fence.monitored',
    'fence.expired',
    'fence.external',
    'fence.override',
  ],
};
