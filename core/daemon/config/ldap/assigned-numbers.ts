/** The numbers that Red Hat has assigned below its object identifier for the cluster suite. Existing directories use these names. */
export const SUITE_OID = '1.3.6.1.4.1.2312.8.1';

/** The names are listed in the order of their numbers, from 1. A dash stands for an unused number. */
function numbered(list: string): ReadonlyMap<string, number> {
  const names = list.trim().split(/\s+/);
  return new Map(names.flatMap((name, at) => (name === '-' ? [] : [[name, at + 1] as const])));
}

export const ELEMENT_NUMBERS = numbered(`
  cluster - cman totem fencedevice device method multicast clusternodes clusternode altname dlm gfs_controld lockspace
  master group fencedevices fence_xvmd logging logging_subsys rm failoverdomains failoverdomain failoverdomainnode
  events event resources fence_daemon quorumd heuristic service ip nfsclient nfsexport script netfs clusterfs smb
  apache openldap samba mysql postgres-8 tomcat-5 lvm vm SAPInstance SAPDatabase named ASEHAagent fs oracledb action
  fence unfence interface logging_daemon drbd clvmd nfsserver tomcat-6 resource-defaults
`);

export const ATTRIBUTE_NUMBERS = numbered(`
  config_version nodeid cluster_id votes two_node expected_votes max_queued token agent username password ipaddr port
  name alias quorum_dev_poll shutdown_timeout ccsd_poll debug_mask addr weight mcast log_debug timewarn protocol
  enable_fencing enable_quorum enable_deadlk enable_plock plock_debug plock_rate_limit plock_ownership
  drop_resources_time drop_resources_count drop_resources_age enable_withdraw nodir groupd_compat device login passwd
  passwd_script auth lanplus nodename self servers cserver rpowerpath action option secure verbose switch
  identity_file ssl partition managed exec vmware_type vmware_datacenter debug ip_family multicast_address
  multicast_ttl retrans hash key_file domain use_uuid timeout uri multicast_interface to_syslog to_logfile
  syslog_facility syslog_priority logfile logfile_priority subsys consensus join token_retransmits_before_loss_const
  rrp_mode secauth keyfile log_level status_child_max status_poll_interval transition_throttling central_processing
  log_facility ordered restricted nofailback priority file class service service_state service_owner node node_id
  node_state node_clean node_local post_join_delay post_fail_delay override_path override_time clean_start interval
  tko min_score label status_file scheduler reboot stop_cman paranoid allow_kill max_error_cycles program score ref
  autostart hardrecovery exclusive nfslock nfs_client_cache recovery depend depend_mode max_restarts
  restart_expire_time __independent_subtree __enforce_timeouts address family monitor_link sleeptime target path
  svcname fsid options allow_recover service_name use_cache mountpoint host export fstype no_unmount force_unmount
  self_fence workgroup server_root config_file httpd_options shutdown_wait url_list slapd_options smbd_options
  nmbd_options listen_address mysqld_options startup_wait postmaster_user postmaster_options tomcat_user
  catalina_options catalina_base vg_name lv_name memory migration_mapping bootloader rootdisk_physical
  rootdisk_virtual swapdisk_physical swapdisk_virtual vif migrate snapshot InstanceName DIR_EXECUTABLE DIR_PROFILE
  START_PROFILE START_WAITTIME AUTOMATIC_RECOVER PRE_START_USEREXIT POST_START_USEREXIT PRE_STOP_USEREXIT
  POST_STOP_USEREXIT SID DBTYPE NETSERVICENAME DBJ2EE_ONLY JAVA_HOME STRICT_MONITORING DIR_BOOTSTRAP DIR_SECSTORE
  DB_JARS named_sdb named_working_dir named_options sybase_home sybase_ase sybase_ocs server_name login_file
  interfaces_file sybase_user start_timeout deep_probe_timeout force_fsck listener_name user home type vhost depth
  blade lpan pserver quick_status broadcast disable_openais ringnumber bindnetaddr mcastaddr mcastport use_virsh
  xmlfile hypervisor hypervisor_uri migration_uri skip_undefined resource upgrading disallowed io_timeout master_wins
  version help separator hmc_version cmd_prompt inet4_only inet6_only ipport snmp_version community snmp_auth_prot
  snmp_sec_level snmp_priv_prot snmp_priv_passwd snmp_priv_passwd_script udpport cipher method drac_version
  module_name io_fencing ribcl key devices aptpl serial_device serial_params channel_address interface hash_cluster_id
  __max_failures __failure_expire_time status_program fail_recv_const nfspath cman_label power_timeout shell_timeout
  login_timeout power_wait retry_on delay missing_as_off esh quiet
`);
