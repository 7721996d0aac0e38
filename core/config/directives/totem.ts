import { parseDscp } from '../dscp.js';
import { YES_NO } from './directive.js';
import type { Directive } from './directive.js';

const NO_RRP = 'Redundant rings of Corosync 2 are gone since Corosync 3, which ignores it.';

const supported = { status: 'supported' } as const;
const tuning = { type: 'u32', change: 'followed', ...supported } as const;
const timer = { min: 30, max: 2147483647, zeroIsDefault: true, ...tuning } as const;
const count = { zeroIsDefault: true, ...tuning } as const;
const identity = { change: 'next start', ...supported } as const;
const knet = { only: 'knet', ...supported } as const;
/** A running node goes over to it with a reload, or when a client sets it in cmap. */
const followedKnet = { change: 'followed', ...knet } as const;
const rrp = {
  type: 'u32',
  status: 'ignored',
  note: NO_RRP,
  default: '-',
  meaning: 'A setting of redundant rings.',
} as const;

/** The `totem` section. */
export const TOTEM_DIRECTIVES = [
  {
    path: 'totem.version',
    field: 'version',
    type: 'u32',
    min: 2,
    max: 2,
    default: 'none; required',
    meaning: 'Version of the configuration format.',
    ...identity,
  },
  {
    path: 'totem.transport',
    field: 'transport',
    type: 'str',
    values: ['knet', 'udpu', 'udp', 'iba', 'verbs'],
    value: 'knet',
    meaning:
      'What carries frames: `knet` over up to eight links, encrypted if wanted; `udpu` to each node, `udp` by multicast or broadcast; `iba` (or `verbs`) over InfiniBand and RoCE (docs/operating/infiniband.md). The same on every node.',
    ...identity,
  },
  {
    path: 'totem.cluster_name',
    type: 'str',
    field: 'clusterName',
    value: '',
    default: 'empty',
    meaning:
      'Names the cluster; with udp the multicast address comes from it. Two clusters of one name on one network disturb each other.',
    ...identity,
  },
  {
    path: 'totem.config_version',
    field: 'configVersion',
    type: 'u64',
    default: '0',
    meaning:
      'Number of this version of the file. A node that joins with a lower one than the highest of the others ends; 0 takes no part.',
    ...supported,
  },
  {
    path: 'totem.ip_version',
    field: 'ipVersion',
    type: 'str',
    values: ['ipv4', 'ipv6', 'ipv6-4', 'ipv4-6'],
    default: '`ipv4` with udp, else `ipv6-4`',
    meaning: 'Address family taken from name resolution: one only, or the first named if the name has both.',
    ...identity,
  },
  {
    path: 'totem.token',
    ...timer,
    // The coefficient is added before the minimum is checked.
    min: 0,
    field: 'tokenMs',
    value: 3000,
    meaning:
      'Milliseconds until a missing token means a lost node. Too short throws busy nodes out, too long notices dead ones late. At least 30 with the coefficient.',
  },
  {
    path: 'totem.token_coefficient',
    field: 'tokenCoefficientMs',
    value: 650,
    meaning: 'Milliseconds added to `token` for each node above two.',
    ...tuning,
  },
  {
    path: 'totem.token_warning',
    max: 100,
    field: 'tokenWarningPercent',
    value: 75,
    meaning: 'Percent of the token time-out after which a missing token is logged; 0 = never.',
    ...tuning,
  },
  {
    path: 'totem.token_retransmits_before_loss_const',
    ...count,
    field: 'tokenRetransmitsBeforeLoss',
    value: 4,
    meaning:
      'How often a token is sent again before it counts as lost; `token_retransmit` and `hold` are computed from it.',
  },
  {
    path: 'totem.token_retransmit',
    ...timer,
    field: 'tokenRetransmitMs',
    value: 0,
    default: 'token / (token_retransmits_before_loss_const + 0.2)',
    meaning:
      'Milliseconds after which a token is sent again. Too short adds traffic, too long leaves no second chance.',
  },
  {
    path: 'totem.hold',
    ...timer,
    min: 14,
    field: 'holdMs',
    value: 0,
    default: '0.8 * token_retransmit - 10',
    meaning:
      'Milliseconds the representative holds the token of an idle ring. Too short burns CPU, too long causes retransmits.',
  },
  {
    path: 'totem.join',
    ...timer,
    field: 'joinMs',
    value: 50,
    meaning: 'Milliseconds between join messages while a membership forms.',
  },
  {
    path: 'totem.send_join',
    max: 2147483647,
    field: 'sendJoinMs',
    value: 0,
    meaning: 'A join is delayed by a random time up to this many milliseconds; 80 spreads the burst of 128 nodes.',
    ...tuning,
  },
  {
    path: 'totem.consensus',
    ...timer,
    field: 'consensusMs',
    value: 0,
    default: '1.2 * token',
    meaning:
      'Milliseconds to wait for all to agree on a membership; not below `join`. Below 1.2 * token rings of three and more break again at once.',
  },
  {
    path: 'totem.host_timeout',
    field: 'hostTimeoutMs',
    max: 2147483647,
    value: 0,
    default: 'not set',
    own: true,
    meaning:
      'Milliseconds of silence after which the others go on without a node, which has given up by then (leases); 200 or more. Not set: `token` and `consensus` decide, and a killed daemon is noticed at once. 0: they decide for killed daemons too. See docs/concepts/failure-detection.md.',
    ...tuning,
  },
  {
    path: 'totem.merge',
    ...timer,
    field: 'mergeMs',
    value: 200,
    meaning: 'Milliseconds between searches for another ring to merge with when the ring is idle.',
  },
  {
    path: 'totem.downcheck',
    ...timer,
    field: 'downcheckMs',
    value: 1000,
    meaning: 'Milliseconds between looks at a network interface that is down.',
  },
  {
    path: 'totem.fail_recv_const',
    ...count,
    field: 'failToReceiveConst',
    value: 2500,
    meaning: 'Token rotations without progress before a node counts as failed to receive.',
  },
  {
    path: 'totem.seqno_unchanged_const',
    ...count,
    field: 'seqnoUnchangedConst',
    value: 30,
    meaning: 'Token rotations without a new message before the token is held.',
  },
  {
    path: 'totem.heartbeat_failures_allowed',
    field: 'heartbeatFailuresAllowed',
    value: 0,
    meaning:
      'Heartbeats that may be missing before the token counts as lost; 0 = no heartbeat. Wrong alarms on lossy networks.',
    ...tuning,
  },
  {
    path: 'totem.max_network_delay',
    ...timer,
    field: 'maxNetworkDelayMs',
    value: 50,
    meaning: 'With the heartbeat: milliseconds a packet takes at worst.',
  },
  {
    path: 'totem.window_size',
    ...count,
    field: 'windowSize',
    value: 50,
    meaning:
      'Most messages of all nodes in one token rotation. More than 256000 / netmtu can overflow receive buffers: retransmit lists show it.',
  },
  {
    path: 'totem.max_messages',
    ...count,
    field: 'maxMessages',
    value: 17,
    meaning: 'Most messages a node sends at one token visit. More than 256000 / netmtu can overflow send buffers.',
  },
  {
    path: 'totem.miss_count_const',
    ...count,
    field: 'missCountConst',
    value: 5,
    meaning: 'Token visits a gap may last before its message is asked for again.',
  },
  {
    path: 'totem.netmtu',
    type: 'u32',
    min: 256,
    max: 65507,
    zeroIsDefault: true,
    field: 'netMtu',
    value: 1500,
    meaning:
      'Bytes of a frame, 90 of them headers. Above what every card and switch carries, large frames are lost for ever. With iba the card lowers it to its packets.',
    ...identity,
  },
  {
    path: 'totem.block_unlisted_ips',
    type: 'str',
    values: YES_NO,
    lenient: true,
    field: 'blockUnlistedIps',
    value: true,
    meaning:
      'Datagrams from addresses outside the nodelist are dropped. Off, a node with an old file can break the ring.',
    change: 'followed',
    ...supported,
  },
  {
    path: 'totem.cancel_token_hold_on_retransmit',
    type: 'str',
    values: YES_NO,
    lenient: true,
    field: 'cancelTokenHoldOnRetransmit',
    value: false,
    meaning: 'Whether the token is passed on at once while messages are being retransmitted.',
    change: 'followed',
    ...supported,
  },
  {
    path: 'totem.clear_node_high_bit',
    type: 'str',
    values: YES_NO,
    lenient: true,
    field: 'clearNodeHighBit',
    value: false,
    meaning: 'Clears the highest bit of node ids derived from IPv4 addresses. The same on every node.',
    ...identity,
  },
  {
    path: 'totem.ip_dscp',
    type: 'u8',
    max: 63,
    parse: parseDscp,
    expected: 'a number from 0 to 63, or a class such as af41, cs6 or ef',
    field: 'ipDscp',
    value: 0,
    meaning:
      "DSCP of the ring's UDP packets: 0 to 63, cs0 to cs7, af11 to af43, or ef. With 0, knet marks its packets as low delay. Corosync has it since 3.1.10.",
    ...identity,
  },
  {
    path: 'totem.crypto_model',
    type: 'str',
    values: ['nss', 'openssl', 'gcrypt'],
    default: 'nss',
    meaning: 'The library that Corosync encrypts with. All make the same packets, so that Chorale takes any.',
    ...knet,
  },
  {
    path: 'totem.crypto_cipher',
    type: 'str',
    field: 'cryptoCipher',
    values: ['none', 'aes256', 'aes192', 'aes128', 'aes256-gcm', 'chacha20-poly1305'],
    value: 'none',
    meaning:
      'How packets are encrypted, the same on every node. Those of Corosync need knet and a `crypto_hash`; `aes256-gcm` and `chacha20-poly1305` are for rings of Chorale nodes, on every transport, and refuse recorded packets too.',
    ...supported,
  },
  {
    path: 'totem.crypto_hash',
    type: 'str',
    field: 'cryptoHash',
    values: ['none', 'md5', 'sha1', 'sha256', 'sha384', 'sha512'],
    value: 'none',
    meaning: 'How packets are authenticated, the same on every node.',
    ...knet,
  },
  {
    path: 'totem.secauth',
    type: 'str',
    values: ['on', 'off'],
    lenient: true,
    default: 'off',
    meaning:
      '`on` stands for crypto_cipher aes256 and crypto_hash sha256 where these are not set. Write it out in a mixed ring: the development version of Corosync defaults to `on`.',
    ...supported,
  },
  {
    path: 'totem.keyfile',
    type: 'str',
    default: '/etc/corosync/authkey',
    meaning: 'File of the shared key, 128 to 4096 bytes, as `chorale keygen` or corosync-keygen makes it.',
    ...supported,
  },
  {
    path: 'totem.key',
    type: 'str',
    default: '-',
    meaning: 'The shared key itself, 127 characters or more; a `keyfile` goes before it.',
    secret: true,
    ...supported,
  },
  {
    path: 'totem.link_mode',
    type: 'str',
    field: 'linkMode',
    values: ['passive', 'active', 'rr'],
    value: 'passive',
    change: 'next start',
    meaning:
      'How several links are used: `passive` the one with the highest priority, `active` all at once, `rr` one after the other.',
    ...knet,
  },
  {
    path: 'totem.knet_pmtud_interval',
    type: 'u32',
    field: 'knetPmtudIntervalS',
    value: 30,
    zeroIsDefault: true,
    meaning: 'Seconds between searches for a longer packet size.',
    ...followedKnet,
  },
  {
    path: 'totem.knet_mtu',
    type: 'u32',
    field: 'knetMtu',
    max: 65_535,
    value: 0,
    meaning:
      'Bytes of the IP packets that links are used with; 0 = searched for. Above what the network carries, messages are lost.',
    ...followedKnet,
  },
  {
    path: 'totem.knet_compression_model',
    type: 'str',
    field: 'knetCompressionModel',
    values: ['none', 'zlib', 'lz4', 'lz4hc', 'lzo2', 'lzma', 'bzip2', 'zstd'],
    value: 'none',
    meaning: 'How messages are compressed. The other nodes need the library too, and no setting.',
    ...followedKnet,
  },
  {
    path: 'totem.knet_compression_threshold',
    type: 'u32',
    field: 'knetCompressionThreshold',
    value: 0,
    meaning: 'Bytes up to which messages are not compressed; 0 = 100.',
    ...followedKnet,
  },
  {
    path: 'totem.knet_compression_level',
    type: 'i32',
    field: 'knetCompressionLevel',
    value: 0,
    meaning: "Effort of compression, in the library's own numbers; 0 = its default.",
    ...followedKnet,
  },
  {
    path: 'totem.nodeid',
    type: 'u32',
    default: '-',
    meaning: 'An old place of the node id.',
    status: 'ignored',
    note: 'The node id comes from the nodelist; set "nodeid" there.',
  },
  {
    path: 'totem.threads',
    type: 'u32',
    default: '-',
    meaning: 'Number of threads of Corosync 1.',
    change: 'next start',
    status: 'ignored',
    note: 'Corosync ignores it too; remove it.',
  },
  {
    path: 'totem.vsftype',
    type: 'str',
    default: '-',
    meaning: 'Virtual synchrony filter of Corosync 1.',
    status: 'ignored',
    note: 'Corosync ignores it too; remove it. Quorum is set by "quorum.provider".',
  },
  {
    path: 'totem.rrp_mode',
    type: 'str',
    default: '-',
    meaning:
      'No effect on the ring. dlm_controld reads it from cmap to choose between TCP and SCTP, so keep it the same on every node that runs DLM.',
    ...identity,
  },
  { ...rrp, path: 'totem.rrp_token_expired_timeout' },
  { ...rrp, path: 'totem.rrp_problem_count_timeout' },
  { ...rrp, path: 'totem.rrp_problem_count_threshold' },
  { ...rrp, path: 'totem.rrp_problem_count_mcast_threshold' },
  { ...rrp, path: 'totem.rrp_autorecovery_check_timeout' },
] as const satisfies readonly Directive[];
