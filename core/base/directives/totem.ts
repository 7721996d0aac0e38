import { parseDscp } from './dscp.js';
import { directivesOf } from './directive.js';

const NO_RRP =
  'Corosync 3 removed the redundant ring protocol (RRP) and ignores it too; remove it, and use knet links.';

const tuning = { type: 'u32', change: 'followed' } as const;
const timer = { min: 30, max: 2147483647, zeroIsDefault: true, ...tuning } as const;
const count = { zeroIsDefault: true, ...tuning } as const;
const identity = { change: 'next start' } as const;
const knet = { only: 'knet' } as const;
/** A running node applies these on reload, or when a client sets them in cmap. */
const followedKnet = { change: 'followed', ...knet } as const;
const rrp = {
  type: 'u32',
  status: 'ignored',
  note: NO_RRP,
  default: '-',
  meaning: 'An RRP setting; use knet links instead.',
} as const;

/** The `totem` section. */
export const TOTEM_DIRECTIVES = directivesOf('totem', {
  version: {
    field: 'version',
    type: 'u32',
    min: 2,
    max: 2,
    default: 'none; required',
    meaning: 'Version of the configuration format.',
    ...identity,
  },
  transport: {
    field: 'transport',
    values: ['knet', 'udpu', 'udp', 'iba', 'verbs'],
    value: 'knet',
    meaning:
      '`knet`: up to eight links, optionally encrypted. `udpu`: UDP unicast. `udp`: multicast or broadcast. `iba` or `verbs`: InfiniBand and RoCE. Must be the same on every node.',
    ...identity,
  },
  cluster_name: {
    field: 'clusterName',
    value: '',
    default: 'empty',
    meaning:
      'Name of the cluster. With udp it determines the multicast address, so clusters on one network need different names.',
    ...identity,
  },
  cluster_uuid: {
    default: '-',
    meaning: 'No effect on the ring. pcs writes it to identify the cluster, and programs can read it from cmap.',
  },
  config_version: {
    field: 'configVersion',
    type: 'u64',
    default: '0',
    meaning:
      'Version of this file. A joining node exits if another member has a higher one; 0 disables the check. With `system.manage_config` it takes over the newer file instead, and with a cluster.conf it waits for that file.',
  },
  ip_version: {
    field: 'ipVersion',
    values: ['ipv4', 'ipv6', 'ipv6-4', 'ipv4-6'],
    default: '`ipv4` with udp, else `ipv6-4`',
    meaning: 'Address family for name resolution: only one, or both in this order of preference.',
    ...identity,
  },
  token: {
    ...timer,
    // The coefficient is added before the minimum is checked.
    min: 0,
    field: 'tokenMs',
    value: 3000,
    meaning:
      'Token timeout in milliseconds. Too short a value drops busy nodes, and too long a value delays failure detection. At least 30, including the coefficient.',
  },
  token_coefficient: {
    field: 'tokenCoefficientMs',
    value: 650,
    meaning: 'Milliseconds added to `token` for each node above two.',
    ...tuning,
  },
  token_warning: {
    max: 100,
    field: 'tokenWarningPercent',
    value: 75,
    meaning: 'Percentage of the token timeout after which a late token is logged; 0 disables this.',
    ...tuning,
  },
  token_retransmits_before_loss_const: {
    ...count,
    field: 'tokenRetransmitsBeforeLoss',
    value: 4,
    meaning: 'Token retransmits before the token counts as lost; determines `token_retransmit` and `hold`.',
  },
  token_retransmit: {
    ...timer,
    field: 'tokenRetransmitMs',
    value: 0,
    default: 'token / (token_retransmits_before_loss_const + 0.2)',
    meaning: 'Milliseconds until a token is retransmitted.',
  },
  hold: {
    ...timer,
    min: 14,
    field: 'holdMs',
    value: 0,
    default: '0.8 * token_retransmit - 10',
    meaning:
      'Milliseconds for which the token of an idle ring is held. Too short a value wastes CPU time, and too long a value causes retransmits.',
  },
  join: {
    ...timer,
    field: 'joinMs',
    value: 50,
    meaning: 'Milliseconds between join messages while a membership forms.',
  },
  send_join: {
    max: 2147483647,
    field: 'sendJoinMs',
    value: 0,
    meaning: 'Maximum random delay of a join message, in milliseconds; 80 suits 128 nodes.',
    ...tuning,
  },
  consensus: {
    ...timer,
    field: 'consensusMs',
    value: 0,
    default: '1.2 * token',
    meaning:
      'Milliseconds to wait for agreement on a new membership; at least `join`. Below 1.2 * token, rings of three or more nodes break again at once.',
  },
  host_timeout: {
    field: 'hostTimeoutMs',
    max: 2147483647,
    value: 0,
    default: 'not set',
    own: true,
    meaning:
      'Enables leases for fast failover: milliseconds of silence until a node is excluded, at least 200. If not set, `token` and `consensus` apply, and a killed daemon is detected at once unless sbd runs; 0 disables that detection too. See docs/concepts/failure-detection.md.',
    ...tuning,
  },
  merge: {
    ...timer,
    field: 'mergeMs',
    value: 200,
    meaning: 'Milliseconds between checks for another ring to merge with, while the ring is idle.',
  },
  downcheck: {
    ...timer,
    field: 'downcheckMs',
    value: 1000,
    meaning: 'Milliseconds between checks of a network interface that is down.',
  },
  fail_recv_const: {
    ...count,
    field: 'failToReceiveConst',
    value: 2500,
    meaning: 'Token rotations without progress before a node counts as failed to receive.',
  },
  seqno_unchanged_const: {
    ...count,
    field: 'seqnoUnchangedConst',
    value: 30,
    meaning:
      'Token rotations without a new message before the token is held. Unless it is written, a ring of current Chorale nodes moves the token only on demand.',
  },
  heartbeat_failures_allowed: {
    field: 'heartbeatFailuresAllowed',
    value: 0,
    meaning:
      'Missed heartbeats before the token counts as lost; 0 disables heartbeats. Causes false alarms on lossy networks.',
    ...tuning,
  },
  max_network_delay: {
    ...timer,
    field: 'maxNetworkDelayMs',
    value: 50,
    meaning: 'Worst-case packet delay in milliseconds, for heartbeats.',
  },
  window_size: {
    ...count,
    field: 'windowSize',
    value: 50,
    meaning:
      'Maximum messages of all nodes in one token rotation. More than 256000 / netmtu can overflow receive buffers. If set, it also limits the negotiated window.',
  },
  max_messages: {
    ...count,
    field: 'maxMessages',
    value: 17,
    meaning: 'Maximum messages of one node in one token visit. More than 256000 / netmtu can overflow send buffers.',
  },
  miss_count_const: {
    ...count,
    field: 'missCountConst',
    value: 5,
    meaning: 'Token visits before a missing message is requested for retransmission.',
  },
  netmtu: {
    type: 'u32',
    min: 256,
    max: 65507,
    zeroIsDefault: true,
    field: 'netMtu',
    value: 1500,
    meaning:
      "Maximum frame size in bytes, including 90 bytes of headers. Larger frames than the network's MTU are lost. With iba it is lowered to the RDMA MTU.",
    ...identity,
  },
  block_unlisted_ips: {
    lenient: true,
    field: 'blockUnlistedIps',
    value: true,
    meaning:
      'Drop packets from addresses outside the nodelist. Without this, a node with an outdated file can disrupt the ring.',
    change: 'followed',
  },
  cancel_token_hold_on_retransmit: {
    lenient: true,
    field: 'cancelTokenHoldOnRetransmit',
    value: false,
    meaning: 'Whether the token is passed on at once while messages are being retransmitted.',
    change: 'followed',
  },
  clear_node_high_bit: {
    lenient: true,
    field: 'clearNodeHighBit',
    value: false,
    meaning: 'Clears the highest bit of node ids derived from IPv4 addresses. The same on every node.',
    ...identity,
  },
  ip_dscp: {
    type: 'u8',
    max: 63,
    parse: parseDscp,
    expected: 'a number from 0 to 63, or a class such as af41, cs6 or ef',
    field: 'ipDscp',
    value: 0,
    meaning:
      "DSCP of the ring's packets, including leases and liveness connections: 0 to 63, cs0 to cs7, af11 to af43, or ef. With 0, knet marks its packets as low delay. Corosync has it since 3.1.10.",
    ...identity,
  },
  crypto_model: {
    values: ['nss', 'openssl', 'gcrypt'],
    default: 'nss',
    meaning: "Corosync's crypto library. All produce the same packets, so Chorale accepts any.",
    ...knet,
  },
  crypto_cipher: {
    field: 'cryptoCipher',
    values: ['none', 'aes256', 'aes192', 'aes128', 'aes256-gcm', 'chacha20-poly1305'],
    value: 'none',
    meaning:
      "Encryption cipher, the same on every node. Corosync's ciphers need knet and a `crypto_hash`. `aes256-gcm` and `chacha20-poly1305` need a ring of Chorale nodes, work on every transport, and have replay protection.",
  },
  crypto_hash: {
    field: 'cryptoHash',
    values: ['none', 'md5', 'sha1', 'sha256', 'sha384', 'sha512'],
    value: 'none',
    meaning: 'HMAC algorithm, the same on every node.',
    ...knet,
  },
  secauth: {
    values: ['on', 'off'],
    lenient: true,
    default: 'off',
    meaning:
      '`on` defaults crypto_cipher to aes256 and crypto_hash to sha256. A written `off` lets a [ring without a key](security.md#a-ring-without-a-key) carry secrets and commands. Set it explicitly in a mixed ring, because the development version of Corosync defaults to `on`.',
  },
  keyfile: {
    default: '/etc/corosync/authkey',
    meaning: 'File with the cluster key, 128 to 4096 bytes, from `chorale keygen` or corosync-keygen.',
  },
  key: {
    default: '-',
    meaning: 'The cluster key as text, at least 127 characters; `keyfile` takes precedence.',
    secret: true,
  },
  link_mode: {
    field: 'linkMode',
    values: ['passive', 'active', 'rr'],
    value: 'passive',
    change: 'next start',
    meaning: '`passive` uses the link with the highest priority, `active` all links, and `rr` each in turn.',
    ...knet,
  },
  relay: {
    field: 'relay',
    value: false,
    own: true,
    meaning:
      'Send through a third node when the direct path to a member, or to a gateway of another ring, is broken. It is not in force beside the DLM or DRBD. See docs/reference/network/links.md.',
    ...followedKnet,
  },
  knet_pmtud_interval: {
    type: 'u32',
    field: 'knetPmtudIntervalS',
    value: 30,
    zeroIsDefault: true,
    meaning: 'Seconds between path MTU discoveries.',
    ...followedKnet,
  },
  knet_mtu: {
    type: 'u32',
    field: 'knetMtu',
    max: 65_535,
    value: 0,
    meaning: "Fixed MTU of the links in bytes; 0 uses path MTU discovery. Above the network's MTU, messages are lost.",
    ...followedKnet,
  },
  knet_compression_model: {
    field: 'knetCompressionModel',
    values: ['none', 'zlib', 'lz4', 'lz4hc', 'lzo2', 'lzma', 'bzip2', 'zstd'],
    value: 'none',
    meaning: 'Compression algorithm. The other nodes need its library, but not this setting.',
    ...followedKnet,
  },
  knet_compression_threshold: {
    type: 'u32',
    field: 'knetCompressionThreshold',
    value: 0,
    meaning: 'Messages up to this size in bytes are not compressed; 0 means 100.',
    ...followedKnet,
  },
  knet_compression_level: {
    type: 'i32',
    field: 'knetCompressionLevel',
    value: 0,
    meaning: "Compression level, on the library's scale; 0 means its default.",
    ...followedKnet,
  },
  nodeid: {
    type: 'u32',
    default: '-',
    meaning: 'The node id, in a [file without a nodelist](compatibility/openais.md).',
    status: 'ignored',
    note: 'The node id comes from the nodelist; set "nodeid" there.',
  },
  threads: {
    type: 'u32',
    default: '-',
    meaning: 'Number of threads of Corosync 1.',
    change: 'next start',
    status: 'ignored',
    note: 'Corosync ignores it too; remove it.',
  },
  vsftype: {
    default: '-',
    meaning: 'Virtual synchrony filter of Corosync 1.',
    status: 'ignored',
    note: 'Corosync ignores it too; remove it. Quorum is set by "quorum.provider".',
  },
  rrp_mode: {
    default: '-',
    meaning:
      'No effect on the ring. dlm_controld reads it from cmap to choose between TCP and SCTP, so keep it the same on every node that runs DLM.',
    ...identity,
  },
  rrp_token_expired_timeout: rrp,
  rrp_problem_count_timeout: rrp,
  rrp_problem_count_threshold: rrp,
  rrp_problem_count_mcast_threshold: rrp,
  rrp_autorecovery_check_timeout: rrp,
});
