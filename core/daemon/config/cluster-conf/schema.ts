/** The elements and attributes of cluster.conf. The warnings, the RELAX NG schema and the LDAP schema all come from this table. */
import { DIRECTIVES } from '../../../base/directives/index.js';
import { FENCING_SETTINGS } from '../fencing.js';

/** Any text, a whole number, or one of some words. */
export type ValueRule = 'text' | 'number' | readonly string[];

export interface ElementRule {
  readonly attributes?: Readonly<Record<string, ValueRule>>;
  readonly required?: readonly string[];
  readonly children?: Readonly<Record<string, ElementRule>>;
  /** The element may occur several times in its parent. */
  readonly repeats?: true;
  /** Any other attribute is a parameter of an agent or a plugin. */
  readonly hasParameters?: true;
  /** Any other child is a resource: one of `RESOURCES`, or else an `AGENT_RESOURCE`. */
  readonly hasResources?: true;
  readonly hasText?: true;
  /** Its attributes become directives of corosync.conf, whose reader reports the mistakes. */
  readonly hasDirectives?: true;
}

type Attributes = Record<string, ValueRule>;

const each = (rule: ValueRule, lists: readonly string[]): Attributes =>
  Object.fromEntries(lists.flatMap((list) => list.split(' ')).map((name) => [name, rule]));
const texts = (...lists: string[]): Attributes => each('text', lists);
const numbers = (...lists: string[]): Attributes => each('number', lists);

function directivesIn(section: string): Attributes {
  const keys = DIRECTIVES.flatMap(({ path }) => (path.startsWith(`${section}.`) ? path.slice(section.length + 1) : []));
  return texts(...keys.filter((key) => !key.includes('.')));
}

/** An element that repeats, and is identified by its name. */
function named({ attributes, required = [], ...rule }: ElementRule): ElementRule {
  return { ...rule, repeats: true, attributes: { name: 'text', ...attributes }, required: ['name', ...required] };
}

function resource(...parameters: string[]): ElementRule {
  return {
    repeats: true,
    hasResources: true,
    attributes: texts(
      ...parameters,
      'name ref __independent_subtree __enforce_timeouts __keep_processes',
      '__max_failures __failure_expire_time __max_restarts __restart_expire_time',
    ),
    children: { action: named({ attributes: texts('depth interval timeout') }) },
  };
}

const POLICY =
  'domain autostart exclusive recovery max_restarts restart_expire_time depend depend_mode priority hardrecovery';
const MOUNT = 'mountpoint fstype options force_unmount self_fence use_findmnt';
const DISK = `${MOUNT} device nfslock fsid nfsrestart`;
const SERVER = 'shutdown_wait service_name';

/** The resource manager's built-in types. */
export const RESOURCES: Readonly<Record<string, ElementRule>> = {
  service: resource(POLICY, 'nfslock nfs_client_cache'),
  script: resource('file service_name'),
  ip: resource('address family monitor_link nfslock sleeptime disable_rdisc prefer_interface'),
  fs: resource(DISK, 'force_fsck quick_status'),
  clusterfs: resource(DISK),
  netfs: resource(MOUNT, 'host export no_unmount'),
  lvm: resource('vg_name lv_name nfslock self_fence vg_access_mode'),
  nfsexport: resource('device path fsid'),
  nfsclient: resource('target path fsid allow_recover options use_cache svcname service_name'),
  nfsserver: resource('path nfspath statdport krbhost'),
  vm: resource(
    POLICY,
    'migrate migration_mapping migration_uri migrate_options tunnelled status_program',
    'use_virsh xmlfile path snapshot hypervisor hypervisor_uri no_kill',
  ),
  systemd: resource(),
  apache: resource(SERVER, 'server_root config_file httpd httpd_options'),
  mysql: resource(SERVER, 'config_file listen_address mysqld_options startup_wait'),
  'postgres-8': resource(SERVER, 'config_file postmaster_user postmaster_options startup_wait'),
  named: resource(SERVER, 'config_file named_options named_working_dir named_sdb update_source'),
  openldap: resource(SERVER, 'config_file url_list slapd_options'),
  'tomcat-5': resource(SERVER, 'config_file tomcat_user catalina_options catalina_base'),
  'tomcat-6': resource(SERVER, 'config_file'),
  samba: resource(SERVER, 'config_file smbd_options nmbd_options'),
  smb: resource(SERVER, 'workgroup'),
};

/** Only the agent's metadata tells the parameters of any other type. */
export const AGENT_RESOURCE: ElementRule = { ...resource(), hasParameters: true };

const MULTICAST: ElementRule = { attributes: { ...texts('addr interface'), ...numbers('port ttl') } };
const DEVICES = { device: named({ hasParameters: true }) };
const SUBSYSTEM: ElementRule = {
  repeats: true,
  hasDirectives: true,
  attributes: directivesIn('logging.logger_subsys'),
};
const POSIX_LOCKS = numbers(
  'enable_plock plock_debug plock_rate_limit plock_ownership',
  'drop_resources_time drop_resources_count drop_resources_age',
);

/** Besides the names of the cluster suite 3 and Chorale's own, it has those that the tools of the suite 2 wrote, such as `alias`. */
export const CLUSTER: ElementRule = {
  attributes: { ...texts('name alias'), config_version: 'number' },
  required: ['name', 'config_version'],
  children: {
    clusternodes: {
      repeats: true,
      children: {
        clusternode: named({
          attributes: { ...numbers('nodeid votes weight'), ring0_addr: 'text' },
          required: ['nodeid'],
          children: {
            altname: { attributes: { ...texts('name mcast'), ...numbers('port ttl') }, required: ['name'] },
            fence: {
              repeats: true,
              children: { method: { repeats: true, attributes: texts('name'), children: DEVICES } },
            },
            unfence: { repeats: true, children: DEVICES },
            multicast: MULTICAST,
          },
        }),
      },
    },
    cman: {
      attributes: {
        ...numbers('two_node expected_votes port cluster_id disallowed quorum_dev_poll shutdown_timeout ccsd_poll'),
        ...numbers('max_queued startup_config_timeout'),
        ...texts('upgrading debug_mask hash_cluster_id nodename broadcast keyfile disable_openais'),
        transport: ['udp', 'udpb', 'udpu', 'rdma', 'knet'],
      },
      children: { multicast: MULTICAST, altmulticast: MULTICAST },
    },
    totem: {
      hasDirectives: true,
      attributes: { ...directivesIn('totem'), ...texts('crypto_accept crypto_type') },
      children: { interface: { repeats: true, hasDirectives: true, attributes: directivesIn('totem.interface') } },
    },
    quorumd: {
      attributes: {
        ...numbers('interval tko tko_up upgrade_wait master_wait votes min_score priority max_error_cycles'),
        ...texts('device label cman_label status_file scheduler log_level log_facility'),
        ...texts('reboot use_uptime stop_cman paranoid allow_kill io_timeout master_wins'),
      },
      children: {
        heuristic: {
          repeats: true,
          attributes: { program: 'text', ...numbers('score interval tko') },
          required: ['program'],
        },
      },
    },
    fence_daemon: { attributes: texts(...FENCING_SETTINGS) },
    fence_xvmd: {
      attributes: texts('debug port family use_uuid multicast_address multicast_interface auth hash uri key_file'),
    },
    fencedevices: {
      repeats: true,
      children: { fencedevice: named({ attributes: texts('agent'), required: ['agent'], hasParameters: true }) },
    },
    rm: {
      hasResources: true,
      attributes: texts(
        'disabled status_poll_interval status_child_max statusmax central_processing transition_throttling',
        'log_level log_facility agent_directory ocf_root fencing',
      ),
      children: {
        failoverdomains: {
          repeats: true,
          children: {
            failoverdomain: named({
              attributes: texts('ordered restricted nofailback'),
              children: { failoverdomainnode: named({ attributes: texts('priority') }) },
            }),
          },
        },
        events: {
          children: {
            event: named({
              hasText: true,
              attributes: texts(
                'file priority class service service_state service_owner',
                'node node_id node_state node_clean node_local',
              ),
            }),
          },
        },
        resources: { repeats: true, hasResources: true },
        'resource-defaults': { repeats: true, hasResources: true },
      },
    },
    dlm: {
      attributes: {
        ...numbers('log_debug timewarn enable_fencing enable_quorum enable_deadlk'),
        ...POSIX_LOCKS,
        protocol: ['tcp', 'sctp', 'detect'],
      },
      children: {
        lockspace: named({
          attributes: numbers('nodir'),
          children: { master: named({ attributes: numbers('weight') }) },
        }),
      },
    },
    gfs_controld: { attributes: { enable_withdraw: 'number', ...POSIX_LOCKS } },
    group: { attributes: numbers('groupd_compat groupd_wait groupd_mode_delay') },
    clvmd: { attributes: { interface: ['cman', 'corosync', 'openais'] } },
    logging: {
      repeats: true,
      hasDirectives: true,
      attributes: directivesIn('logging'),
      children: {
        logging_daemon: named({ attributes: { ...directivesIn('logging'), subsys: 'text' } }),
        logging_subsys: SUBSYSTEM,
        logger_subsys: SUBSYSTEM,
        logger: { repeats: true, attributes: { ...SUBSYSTEM.attributes, ...texts('ident tags') } },
      },
    },
    uidgid: { repeats: true, attributes: texts('uid gid') },
    service: named({ attributes: texts('ver'), hasParameters: true }),
    system: { repeats: true, hasDirectives: true, attributes: directivesIn('system') },
    ais: { repeats: true, hasDirectives: true, attributes: directivesIn('ais') },
    aisexec: { attributes: texts('user group defaultservices') },
    amf: { attributes: texts('mode') },
    event: { attributes: numbers('delivery_queue_size delivery_queue_resume') },
  },
};

/** A name from a file may be that of a property which every object inherits. */
export function entryIn<T>(table: Readonly<Record<string, T>> | undefined, name: string): T | undefined {
  return table !== undefined && Object.hasOwn(table, name) ? table[name] : undefined;
}

export interface PlacedRule {
  readonly name: string;
  readonly parent: string;
  readonly rule: ElementRule;
}

/** An element and all that can be inside it, except resources. */
export function rulesFrom(name: string, rule: ElementRule, parent = ''): PlacedRule[] {
  return [
    { name, parent, rule },
    ...Object.entries(rule.children ?? {}).flatMap(([child, inner]) => rulesFrom(child, inner, name)),
  ];
}
