/** The names of the settings in the manuals of the originals, by the path of their section or element. */
export type Names = Readonly<Record<string, string>>;

const TIMERS =
  'token token_retransmit hold join send_join consensus merge downcheck seqno_unchanged_const heartbeat_failures_allowed ' +
  'max_network_delay window_size max_messages miss_count_const';
const RRP = 'rrp_mode rrp_problem_count_timeout rrp_problem_count_threshold rrp_token_expired_timeout';
const TOTEM = `version clear_node_high_bit secauth netmtu ${TIMERS} ${RRP}`;
const TOTEM_OF_COROSYNC = `${TOTEM} transport token_retransmits_before_loss_const fail_recv_const rrp_problem_count_mcast_threshold rrp_autorecovery_check_timeout`;
const RING = 'ringnumber bindnetaddr broadcast mcastaddr mcastport';
const TARGETS = 'to_stderr to_logfile to_syslog logfile logfile_priority syslog_facility syslog_priority debug';
const EVENT = 'delivery_queue_size delivery_queue_resume';

/** openais.conf(5) of 0.80 and 1.1, and the further names of their parsers. */
export const OPENAIS: Names = {
  totem: `${TOTEM} nodeid threads vsftype retransmits_before_loss fail_to_recv_const keyfile`,
  'totem/interface': RING,
  logging: 'to_stderr to_file to_syslog logfile debug timestamp fileline syslog_facility',
  'logging/logger': 'ident subsys debug syslog_level tags',
  event: EVENT,
  amf: 'mode',
  aisexec: 'user group',
};

/** corosync.conf(5) of 1.4, and the further names of its parser and of its votequorum. */
export const COROSYNC_1: Names = {
  '': 'compatibility',
  totem: `${TOTEM_OF_COROSYNC} nodeid threads vsftype crypto_type crypto_accept keyfile`,
  'totem/interface': `${RING} ttl`,
  'totem/interface/member': 'memberaddr',
  logging: `${TARGETS} timestamp fileline function_name tags`,
  'logging/logger_subsys': `${TARGETS} subsys tags`,
  event: EVENT,
  aisexec: 'user group defaultservices',
  service: 'name ver',
  uidgid: 'uid gid',
  quorum: 'provider expected_votes votes two_node quorumdev_poll leaving_timeout disallowed',
};

/** corosync.conf(5) and votequorum(5) of 2.4. */
export const COROSYNC_2: Names = {
  totem: `${TOTEM_OF_COROSYNC} crypto_hash crypto_cipher cluster_name config_version ip_version token_coefficient block_unlisted_ips cancel_token_hold_on_retransmit`,
  'totem/interface': `${RING} ttl`,
  logging: `${TARGETS} timestamp fileline function_name blackbox`,
  'logging/logger_subsys': `${TARGETS} subsys`,
  quorum:
    'provider expected_votes two_node wait_for_all last_man_standing last_man_standing_window auto_tie_breaker ' +
    'auto_tie_breaker_node allow_downscale expected_votes_tracking',
  'nodelist/node': 'ring0_addr ring1_addr nodeid name quorum_votes',
  qb: 'ipc_type',
  resources: 'watchdog_device',
};

/** cluster.conf(5), cman(5), qdisk(5) and fenced(8) of the suite 3. */
export const CLUSTER_CONF: Names = {
  '': 'name config_version',
  'clusternodes/clusternode': 'name nodeid votes',
  'clusternodes/clusternode/altname': 'name port mcast',
  'clusternodes/clusternode/fence/method': 'name',
  'clusternodes/clusternode/fence/method/device': 'name port action',
  'clusternodes/clusternode/unfence/device': 'name port action',
  'fencedevices/fencedevice': 'name agent',
  cman: 'port expected_votes two_node cluster_id keyfile',
  'cman/multicast': 'addr',
  totem: 'vsftype token token_retransmits_before_loss_const join consensus rrp_mode',
  event: EVENT,
  aisexec: 'user group',
  dlm: 'protocol',
  logging: 'to_syslog to_logfile syslog_facility syslog_priority logfile_priority logfile debug',
  'logging/logging_daemon':
    'name subsys to_syslog to_logfile syslog_facility syslog_priority logfile_priority logfile debug',
  quorumd:
    'interval tko tko_up upgrade_wait master_wait votes log_level log_facility status_file min_score reboot master_wins ' +
    'allow_kill paranoid io_timeout scheduler priority stop_cman use_uptime device label cman_label max_error_cycles',
  'quorumd/heuristic': 'program score interval tko',
  fence_daemon: 'post_join_delay post_fail_delay clean_start override_path override_time',
};

const SG = 'safAmfCluster/safApp/safSg';
const SI = 'safAmfCluster/safApp/safSi';
const prefixed = (prefix: string, names: string): string => names.replace(/\S+/g, `${prefix}$&`);

/** amf.conf(5), and the further names of openais's parser. */
export const AMF_CONF: Names = {
  safAmfCluster: 'saAmfClusterStartupTimeout saAmfClusterClmCluster',
  'safAmfCluster/safAmfNode': prefixed(
    'saAmfNode',
    'ClmNode SuFailOverProb SuFailoverMax AutoRepair RebootOnTerminationFailure RebootOnInstantiationFailure',
  ),
  'safAmfCluster/safApp': 'clccli_path',
  [SG]: `clccli_path ${prefixed('saAmfSG', 'RedundancyModel NumPrefActiveSUs NumPrefStandbySUs NumPrefInserviceSUs NumPrefAssignedSUs MaxActiveSIsperSUs MaxStandbySIsperSUs CompRestartProb CompRestartMax SuRestartProb SuRestartMax AutoAdjustProb AutoRepair')}`,
  [`${SG}/safSu`]: `clccli_path ${prefixed('saAmfSU', 'NumComponents IsExternal Failover HostedByNode')}`,
  [`${SG}/safSu/safComp`]: `clccli_path ${prefixed(
    'saAmfComp',
    'Category Capability NumMaxActiveCsi NumMaxStandbyCsi CsTypes CmdEnv DefaultClcCliTimeout DefaultCallbackTimeOut RecoveryOnError ' +
      'InstantiateCmd InstantiateCmdArgv InstantiateTimeout InstantiationLevel TerminateCmd TerminateCmdArgv TerminateTimeout ' +
      'CleanupCmd CleanupCmdArgv CleanupTimeout TerminateCallbackTimeout CSISetCallbackTimeout CSIRmvCallbackTimeout ' +
      'QuiescingCompleteTimeout NumMaxInstantiateWithoutDelay NumMaxInstantiateWithDelay DelayBetweenInstantiateAttempts DisableRestart ProxyCsi',
  )}`,
  [`${SG}/safSu/safComp/safHealthcheckKey`]: 'saAmfHealthcheckPeriod saAmfHealthcheckMaxDuration',
  [SI]: prefixed('saAmfSI', 'ProtectedbySG NumCSIs Rank PrefActiveAssignments PrefStandbyAssignments'),
  [`${SI}/safRankedSu`]: 'saAmfRank',
  [`${SI}/safDepend`]: 'saAmfToleranceTime',
  [`${SI}/safCsi`]: 'saAmfCSTypeName saAmfCsiDependencies',
};
