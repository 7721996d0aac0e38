export const DEFAULT_CONFIG_FILE = '/etc/corosync/corosync.conf';
