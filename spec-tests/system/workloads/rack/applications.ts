/** The interval of the checks. */
export const INTERVAL_S = 5;

/** Each has an address, and then its agents. Only `shop` is on the cluster's network, so that it needs no other cable. */
export const APPLICATIONS = {
  db: { address: '192.0.2.100', port: 5432, agents: ['systemd:postgresql'], programs: ['postgres'] },
  web: { address: '192.0.2.101', port: 8001, agents: ['ocf:lab:site'], programs: ['web'] },
  shop: {
    address: '10.77.0.102',
    port: 8002,
    agents: ['systemd:store', 'systemd:front'],
    programs: ['store', 'front'],
  },
} as const;

export type Name = keyof typeof APPLICATIONS;
export const NAMES = Object.keys(APPLICATIONS) as Name[];

const LOG_STOP = 'ExecStopPost=/bin/sh -c "echo %N >> /var/log/stops"';

/** systemd knows no order among these units. `storage` stands for what an agent needs, such as libvirtd. */
export const UNITS = {
  'storage.service': `[Service]\nExecStart=/bin/sleep infinity\n${LOG_STOP}\n`,
  'store.service': `[Service]\nExecStart=/usr/local/bin/server store 8003\n${LOG_STOP}\n`,
  'front.service': `[Service]\nExecStart=/usr/local/bin/server front 8002\nExecStop=/bin/sleep 2\n${LOG_STOP}\n`,
  'resource-agents-deps.target': '[Unit]\nRequires=storage.service\nAfter=storage.service\n',
};
