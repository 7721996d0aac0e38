import { SYSTEMD_TIMEOUTS } from 'chorale/sdk/internal';
import { OCF_ROOT } from 'chorale/sdk/agents';
import { POLICY_ATTRIBUTES, type ChildRule, type Parameter, type ResourceType } from './resource-type.js';
import type { Action } from './types.js';

const NAME: Parameter = { name: 'name', primary: true };
const NFSLOCK: Parameter = { name: 'nfslock', inherit: 'service%nfslock' };
const FSID: Parameter = { name: 'fsid', inherit: 'fsid' };
const POLICY = POLICY_ATTRIBUTES.map((name) => ({ name, reconfig: true }));

const optional = (...names: string[]): Parameter[] => names.map((name) => ({ name }));
const required = (name: string): Parameter => ({ name, required: true });
const unique = (name: string): Parameter => ({ name, required: true, unique: true });
const level = (type: string, start: number, stop: number): ChildRule => ({ type, start, stop });
const forbidden = (type: string): ChildRule => ({ type, start: 0, stop: 0, forbid: true });

/** The times are in seconds. */
function action(name: string, timeout: number, interval = 0, depth = 0): Action {
  return { name, depth, timeoutMs: 1000 * timeout, intervalMs: 1000 * interval };
}

const MOUNT_PARAMETERS = [
  ...[NAME, unique('mountpoint')],
  ...optional('fstype', 'options', 'force_unmount', 'self_fence', 'use_findmnt'),
];
const DISK_PARAMETERS = [...MOUNT_PARAMETERS, unique('device'), NFSLOCK, ...optional('fsid', 'nfsrestart')];
const MOUNT_CHILDREN = [level('fs', 1, 3), level('clusterfs', 1, 3), level('nfsexport', 3, 1)];
const NO_EXPORTS = [forbidden('nfsexport'), forbidden('nfsclient')];

function mountActions(readInterval: number, writeInterval: number): Action[] {
  const checks = [
    action('status', 10, 60),
    action('status', 30, readInterval, 10),
    action('status', 30, writeInterval, 20),
  ];
  return [action('start', 900), action('stop', 30), ...checks];
}

const preset = (name: string, value: string): Parameter => ({ name, default: value });

/** By type: the attributes besides those of every server. The defaults are Red Hat's, which a file relies on. */
const SERVERS: Readonly<Record<string, readonly Parameter[]>> = {
  apache: [
    preset('server_root', '/etc/httpd'),
    preset('config_file', 'conf/httpd.conf'),
    ...optional('httpd', 'httpd_options'),
  ],
  mysql: [preset('config_file', '/etc/my.cnf'), ...optional('listen_address', 'mysqld_options', 'startup_wait')],
  'postgres-8': [
    preset('config_file', '/var/lib/pgsql/data/postgresql.conf'),
    preset('postmaster_user', 'postgres'),
    preset('postmaster_options', '-D /var/lib/pgsql/data'),
    ...optional('startup_wait'),
  ],
  named: [
    preset('config_file', '/etc/named.conf'),
    ...optional('named_options', 'named_working_dir', 'named_sdb', 'update_source'),
  ],
  openldap: [
    preset('config_file', '/etc/openldap/slapd.conf'),
    preset('url_list', 'ldap:///'),
    ...optional('slapd_options'),
  ],
  'tomcat-5': [
    preset('config_file', '/etc/tomcat5/tomcat5.conf'),
    ...optional('tomcat_user', 'catalina_options', 'catalina_base'),
  ],
  'tomcat-6': [preset('config_file', '/etc/tomcat6/tomcat6.conf')],
  samba: [preset('config_file', '/etc/samba/smb.conf'), ...optional('smbd_options', 'nmbd_options')],
  smb: optional('workgroup'),
};

function serverType(agent: ResourceType['agent'], name: string, parameters: readonly Parameter[]): ResourceType {
  const interval = name === 'samba' || name === 'smb' ? 30 : 60;
  return {
    agent,
    parameters: [NAME, ...parameters, ...optional('shutdown_wait', 'service_name')],
    // A database may have to recover at its start.
    actions: [action('start', 300), action('stop', 120), action('status', 60, interval)],
    isServer: true,
  };
}

/** The types that need none of rgmanager's agents. They have the attributes, levels and intervals of those agents. */
export function builtInTypes(ocfRoot = OCF_ROOT): Map<string, ResourceType> {
  const agent = { kind: 'mapped', root: ocfRoot } as const;
  const types: Record<string, ResourceType> = {
    service: {
      agent: { kind: 'none' },
      parameters: [NAME, ...POLICY, { name: 'nfslock', default: '0' }, { name: 'nfs_client_cache', default: '0' }],
      actions: [],
      children: [
        ...[level('lvm', 1, 9), level('fs', 2, 8), level('clusterfs', 3, 7), level('netfs', 4, 6)],
        ...[level('nfsexport', 5, 5), level('nfsclient', 6, 4), level('ip', 7, 2), level('smb', 8, 3)],
        level('script', 9, 1),
      ],
      maxInstances: 1,
    },
    script: {
      agent,
      parameters: [NAME, unique('file'), { name: 'service_name', inherit: 'service%name' }],
      actions: [action('start', 0), action('stop', 0), action('status', 0, 30)],
    },
    ip: {
      agent,
      parameters: [
        ...[{ name: 'address', primary: true }, { name: 'monitor_link', default: '1' }, NFSLOCK],
        ...optional('family', 'sleeptime', 'disable_rdisc', 'prefer_interface'),
      ],
      actions: [action('start', 20), action('stop', 20), action('status', 10, 20), action('status', 20, 60, 10)],
      children: NO_EXPORTS,
      maxInstances: 1,
    },
    fs: {
      agent,
      parameters: [...DISK_PARAMETERS, ...optional('force_fsck', 'quick_status')],
      actions: mountActions(30, 60),
      children: MOUNT_CHILDREN,
      maxInstances: 1,
    },
    clusterfs: { agent, parameters: DISK_PARAMETERS, actions: mountActions(300, 600), children: MOUNT_CHILDREN },
    netfs: {
      agent,
      parameters: [...MOUNT_PARAMETERS, required('host'), required('export'), ...optional('no_unmount')],
      actions: mountActions(300, 600),
      children: NO_EXPORTS,
    },
    lvm: {
      agent,
      parameters: [NAME, required('vg_name'), NFSLOCK, ...optional('lv_name', 'self_fence', 'vg_access_mode')],
      actions: [action('start', 90), action('stop', 90), action('status', 90, 3600)],
      maxInstances: 1,
    },
    nfsexport: {
      agent: { kind: 'none' },
      parameters: [NAME, { name: 'device', inherit: 'device' }, { name: 'path', inherit: 'mountpoint' }, FSID],
      actions: [],
      children: [forbidden('nfsexport')],
    },
    nfsclient: {
      agent,
      parameters: [
        ...[NAME, required('target'), { ...required('path'), inherit: 'path', orInherit: 'mountpoint' }, FSID],
        ...[{ name: 'allow_recover', reconfig: true }, ...optional('options', 'use_cache', 'svcname', 'service_name')],
      ],
      // One client is usually referred to below several file systems.
      identity: ['target', 'path'],
      actions: [action('start', 90), action('stop', 30), action('recover', 90), action('status', 20, 60)],
    },
    nfsserver: {
      agent,
      parameters: [
        ...[NAME, { ...required('path'), inherit: 'mountpoint' }, { name: 'nfspath', default: '.clumanager/nfs' }],
        ...optional('statdport', 'krbhost'),
      ],
      actions: [action('start', 90), action('stop', 90), action('status', 20, 30)],
      children: [forbidden('nfsexport'), forbidden('nfsserver'), level('nfsclient', 1, 2), level('ip', 2, 1)],
      maxInstances: 1,
    },
    vm: {
      agent,
      parameters: [
        ...[NAME, ...POLICY],
        ...['migrate', 'migration_mapping', 'migration_uri', 'migrate_options', 'tunnelled', 'status_program'].map(
          (name) => ({ name, reconfig: true }),
        ),
        ...optional('use_virsh', 'xmlfile', 'path', 'snapshot', 'hypervisor', 'hypervisor_uri', 'no_kill'),
      ],
      actions: [
        ...[action('start', 300), action('stop', 120), action('migrate', 600)],
        ...[action('status', 10, 30), action('status', 20, 60, 10)],
      ],
      maxInstances: 1,
      initOnAdd: false,
      destroyOnDelete: false,
    },
    systemd: {
      agent: { kind: 'systemd' },
      parameters: [NAME],
      actions: [
        action('start', SYSTEMD_TIMEOUTS.startMs / 1000),
        action('stop', SYSTEMD_TIMEOUTS.stopMs / 1000),
        action('status', SYSTEMD_TIMEOUTS.monitorMs / 1000, 10),
      ],
      maxInstances: 1,
    },
  };
  for (const [name, parameters] of Object.entries(SERVERS)) types[name] = serverType(agent, name, parameters);
  return new Map(Object.entries(types));
}
