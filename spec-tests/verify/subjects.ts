/**
 * By source folder: the subjects of its tests. A test has a subject if its path has that as a folder, or as whole words of its name.
 * The longest matching folder decides. Imports cannot select tests, because nearly every test imports a whole node.
 */
export const SUBJECTS: Readonly<Record<string, string>> = {
  bench: 'bench',
  docs: 'docs',
  packaging: 'docs install package systemd debian',
  native: 'net ipc daemon storage sanitizers',
  'native/ais': 'ais/native c-abi c-runtime c-libraries',
  'native/ccs': 'ccs',
  'native/confdb': 'confdb',
  'native/direct': 'direct',

  'core/base': 'sim sdk services',
  'core/cli': 'cli commands dev',
  'core/client': 'client clients stream sessions',
  'core/command': 'cli commands',
  'core/cluster-map': 'cluster-map cluster-keys',
  'core/config': 'config cluster-conf ldap cli/check variants',
  'core/coordination': 'coordination http locks',
  'core/coordination/cli': 'coordination deployment defined/commands',
  'core/coordination/daemon': 'http threads native-crashes deployment',
  'core/coordination/defined': 'defined effects deployment idempotency whole',
  'core/coordination/deployment': 'deployment deployments whole',
  'core/daemon': 'daemon cli embedded whole',
  'core/doctor': 'doctor',
  'core/host': 'host sdk services access procedures whole',
  'core/ipc': 'ipc libqb stream access zero-copy',
  'core/journal': 'journal',
  'core/knet': 'knet links mixed-ring encryption relay',
  'core/log': 'log blackbox choraled',
  'core/management': 'management join procedures whole',
  'core/migrations': 'released cluster-map old-nodes',
  'core/monitoring': 'conditions page http json-fields',
  'core/net': 'net packets rdma chorale-ring',
  'core/node': 'sim host embedded',
  'core/notify': 'notify notifyd',
  'core/platform': 'daemon net storage',
  'core/protocol': 'client ipc conditions released',
  'core/recorder': 'recorder replay',
  'core/replication/order-log': 'satellites wide',
  'core/replication': 'sdk ais/join ais/quorum ais/restarts merge invariants whole',
  'core/replication/durable': 'durable authority identity coordination procedures whole',
  'core/replication/sessions': 'coordination defined stream',
  'core/replication/storage': 'storage durable stored-state',
  'core/replication/stored': 'ais/stored whole',
  'core/rings': 'rings wide gateways',
  'core/roles': 'daemon choraled embedded recorder whole',
  'core/satellites': 'satellite satellites node-kinds',
  'core/sdk': 'sdk released docs',
  'core/services': 'services cpg cmap tools library-calls',
  'core/services/maintenance': 'maintenance procedures drain whole',
  'core/services/votequorum': 'quorum qdevice authority',
  'core/sim': 'sim whole run-with-faults examples',
  'core/sim/machine': 'whole fence amf rgmanager procedures',
  'core/state': 'identity storage used-host',
  'core/supervision': 'amf rgmanager workloads agent-runner processes process-tracking',
  'core/sync': 'sync services sim',
  'core/totem': 'totem sim mixed-ring chorale-ring failover',

  'plugins/amf': 'amf workloads whole',
  'plugins/ckpt': 'ckpt whole',
  'plugins/clm': 'clm',
  'plugins/cman': 'cman qdisk ccs whole',
  'plugins/evt': 'evt',
  'plugins/fence': 'fence fencing watchdog whole',
  'plugins/lck': 'lck whole',
  'plugins/msg': 'msg whole',
  'plugins/rgmanager': 'rgmanager workloads whole',
  'plugins/tmr': 'tmr',
};

/** A folder without a row, such as a new plugin, an example or a folder of tests, has its own name as the subject. */
export function subjectsOf(file: string): string[] {
  if (file.endsWith('.md')) return ['docs'];
  const parts = file.split('/');
  for (let depth = parts.length - 1; depth > 0; depth--) {
    const row = SUBJECTS[parts.slice(0, depth).join('/')];
    if (row !== undefined) return row.split(' ');
  }
  return parts.length > 2 ? [parts[1]!] : ['install', 'package'];
}

export function hasSubject(test: string, subject: string): boolean {
  const words = (text: string): string => `/${text.replace(/[-.]/g, '/')}/`;
  return words(test).includes(words(subject));
}
