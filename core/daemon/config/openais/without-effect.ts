import { entryIn } from '../cluster-conf/schema.js';

interface Advice {
  /** The reason, and what to do instead. */
  readonly text: string;
  /** The values that ask for what happens anyway. */
  readonly harmless?: RegExp;
}

/** By section or element, and name. `parent/child` stands for a whole element. */
type Table = Readonly<Record<string, Advice>>;

const each = (parent: string, names: string, advice: Advice): Table =>
  Object.fromEntries(names.split(' ').map((name) => [`${parent}.${name}`, advice]));

const COMMON: Table = {
  ...each('totem', 'crypto_type crypto_accept', { text: 'remove it; "crypto_cipher" chooses the cipher' }),
  ...each(
    'totem',
    'rrp_token_expired_timeout rrp_problem_count_timeout rrp_problem_count_threshold rrp_problem_count_mcast_threshold',
    {
      text: 'remove it; "knet_ping_timeout" of an interface sets when its link is down',
    },
  ),
  'totem.rrp_autorecovery_check_timeout': {
    text: 'remove it; "knet_ping_interval" of an interface sets how often its link is tested',
  },
  // The manuals of openais have these two names, but its parser does not.
  'totem.retransmits_before_loss': { text: 'write "token_retransmits_before_loss_const", which openais reads too' },
  'totem.fail_to_recv_const': { text: 'write "fail_recv_const", which openais reads too' },
  'totem.threads': { text: 'remove it, because one thread sends and encrypts', harmless: /^0$/ },
  'event.delivery_queue_resume': { text: 'remove it, because a subscriber gets events whenever its queue has room' },
  'cluster.compatibility': { text: 'remove it, because nodes of openais cannot join the ring', harmless: /^none$/ },
};

const TAGS = { text: 'write "debug: trace" to log everything' };

/** The settings of openais and Corosync 1 that have no effect. The whole file counts as `cluster`. */
export const IN_OPENAIS_FILES: Table = {
  ...COMMON,
  'logging.tags': TAGS,
  'logger_subsys.tags': TAGS,
  'quorum.quorumdev_poll': { text: 'use corosync-qdevice, and write "timeout" in its "device" section' },
  'quorum.leaving_timeout': { text: 'write "allow_downscale: 1" to lower the expected votes when a node stops' },
  'quorum.disallowed': { text: 'use a cluster.conf with <cman disallowed="1"/>', harmless: /^0$/ },
};

const OF_SECOND_RING = { text: 'remove it, because the second ring is a knet link, which uses unicast' };
const OF_CLUSTER = { text: 'write the group of all nodes in <cman><multicast addr="ADDRESS"/></cman>' };
const OF_RING = { text: 'write the address as the name of the <clusternode>, or of its <altname>' };

/** The settings of a cluster.conf that have no effect. */
export const IN_CLUSTER_CONF: Table = {
  ...COMMON,
  'totem.version': { text: 'remove it', harmless: /^2$/ },
  'totem.nodeid': { text: 'write it in <clusternode>' },
  'totem.vsftype': { text: 'remove it, because cman provides the quorum', harmless: /^none$/ },
  'interface.bindnetaddr': OF_RING,
  'multicast.interface': OF_RING,
  'clusternode/multicast': OF_CLUSTER,
  ...each('altname', 'mcast ttl', OF_SECOND_RING),
  ...each('altmulticast', 'addr ttl interface', OF_SECOND_RING),
  'cman.debug_mask': { text: 'write <logging><logging_subsys subsys="CMAN" debug="on"/></logging>', harmless: /^0$/ },
  'cman.max_queued': { text: 'write <system ipc_queue_limit="BYTES"/> to limit the queue of a client' },
  'cman.startup_config_timeout': { text: 'remove it, because a node with an older file waits for the new one' },
  'cman.nodename': { text: 'remove it, or set the variable CMAN_NODENAME to choose the local node' },
  'quorumd.log_level': { text: 'write "logfile_priority" and "syslog_priority" in <logging>' },
  'quorumd.log_facility': { text: 'write "syslog_facility" in <logging>' },
  'quorumd.use_uptime': { text: 'remove it, because the timers never follow the time of day', harmless: /^1$/ },
  'logging/logger': { text: 'write <logging_subsys subsys="NAME" debug="on"/>' },
  'aisexec.user': {
    text: 'add <uidgid uid="USER"/>, so that the programs of this user can connect',
    harmless: /^(?:root|0)$/,
  },
  'aisexec.group': {
    text: 'add <uidgid gid="GROUP"/>, so that the programs of this group can connect',
    harmless: /^(?:root|0)$/,
  },
  'aisexec.defaultservices': { text: 'write <cman disable_openais="1"/>', harmless: /^yes$/ },
  'amf.mode': { text: 'add <service name="chorale/amf"/> to load AMF', harmless: /^disabled$/ },
};

/** The warning for a setting, unless it takes effect or its value is harmless. */
export function warningFor(table: Table, name: string, value = ''): string | undefined {
  const advice = entryIn(table, name);
  return advice === undefined || advice.harmless?.test(value) ? undefined : `has no effect; ${advice.text}`;
}
