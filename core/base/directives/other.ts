import { directivesOf, tableOf } from './directive.js';

const FURTHER_LINKS = [1, 2, 3, 4, 5, 6, 7] as const;

export type LinkNumber = 0 | (typeof FURTHER_LINKS)[number];

const flag = { type: 'u8', default: '0' } as const;

const nozzle = {
  default: '-',
  status: 'ignored',
  note: 'Chorale does not create a nozzle device; the ring works without it.',
} as const;

/** The nodelist, quorum, uidgid, service and remaining sections. */
export const OTHER_DIRECTIVES = tableOf([
  ...directivesOf('nodelist.node', {
    ring0_addr: {
      form: 'address',
      default: 'none; required without ring1_addr to ring7_addr',
      meaning: 'Name or address of the node on link 0. On one link all nodes must have addresses of one family.',
    },
  }),
  ...FURTHER_LINKS.map(
    (link) =>
      ({
        path: `nodelist.node.ring${link}_addr`,
        type: 'str',
        status: 'supported',
        default: '-',
        form: 'address',
        meaning: 'Name or address of the node on this link (knet only). Every node needs one on each link.',
      }) as const,
  ),
  ...directivesOf('nodelist.node', {
    nodeid: {
      type: 'u32',
      default: 'the IPv4 address of ring0_addr as a number',
      meaning:
        'Unique id of the node. Required with IPv6, and with knet, where the maximum is 65535. 0 means the default.',
    },
    name: {
      meaning: 'Name of the node, used to find the local node and shown by clients.',
    },
    quorum_votes: {
      type: 'u32',
      default: '1',
      meaning: 'Votes of the node.',
    },
    state: {
      values: ['joining', 'leaving'],
      meaning: 'Written by the cluster while `chorale join` or `chorale node remove` runs. Do not edit it.',
      own: true,
    },
  }),
  ...directivesOf('quorum', {
    provider: {
      values: ['corosync_votequorum', 'quorum_cman', 'corosync_ykd'],
      refusedValues: {
        corosync_ykd: 'the ykd provider is not supported; set "provider: corosync_votequorum"',
      },
      default: 'none: always quorate',
      meaning: 'The quorum provider.',
      change: 'next start',
    },
    expected_votes: {
      type: 'u32',
      default: 'sum of the votes in the nodelist',
      meaning: 'Total votes of the cluster. Too low a value allows split brain.',
    },
    votes: {
      type: 'u32',
      default: '1',
      meaning: "Votes of this node without a nodelist; the nodelist's quorum_votes are used.",
      status: 'ignored',
      note: 'Votes come from the nodelist; set "quorum_votes" there.',
    },
    two_node: {
      ...flag,
      meaning:
        'A two-node cluster stays quorate with one node. Enables `wait_for_all`. See docs/reference/cluster/quorum-rules.md.',
    },
    wait_for_all: {
      ...flag,
      default: 'as two_node',
      meaning: 'Become quorate for the first time only after all nodes have been members at once.',
    },
    last_man_standing: {
      ...flag,
      meaning: 'Reduce the expected votes when nodes have left, so that the cluster can shrink step by step.',
    },
    last_man_standing_window: {
      type: 'u32',
      default: '10000',
      meaning: 'Milliseconds until `last_man_standing` reduces the expected votes.',
    },
    auto_tie_breaker: {
      ...flag,
      meaning: 'One side of an even split stays quorate. With an odd number of votes it requires `wait_for_all`.',
    },
    auto_tie_breaker_node: {
      default: 'lowest',
      meaning: 'The winning side has the `lowest` or `highest` node id, or the first reachable node of a list of ids.',
    },
    allow_downscale: {
      ...flag,
      meaning: 'Reduce the expected votes when a node shuts down gracefully. Enables `expected_votes_tracking`.',
    },
    expected_votes_tracking: {
      ...flag,
      meaning: 'Store the highest expected votes across restarts.',
    },
    leaving_timeout: {
      type: 'u32',
      default: '-',
      meaning: 'Unused.',
      status: 'ignored',
      note: 'Corosync ignores it too; remove it.',
    },
  }),
  ...directivesOf('quorum.device', {
    model: {
      default: 'none: no device',
      meaning: 'Type of the quorum device; `net` for corosync-qdevice with corosync-qnetd.',
    },
    votes: {
      type: 'u32',
      default: 'number of nodes - 1, if each node has one vote',
      meaning: 'Votes of the device.',
    },
    timeout: {
      type: 'u32',
      default: '10000',
      meaning: 'Milliseconds without a poll from the device until its votes are dropped.',
    },
    sync_timeout: {
      type: 'u32',
      default: '30000',
      meaning: 'The device timeout during a membership change, in milliseconds.',
    },
    master_wins: {
      ...flag,
      meaning: 'The partition that the device votes for is quorate, even without a majority of nodes.',
    },
  }),
  ...directivesOf('uidgid', {
    uid: {
      form: 'name',
      default: '-',
      meaning:
        'A user, by name or number, who is an [operator](node/access.md#operators). Stored as `uidgid.config.uid.NUMBER`.',
    },
    gid: {
      form: 'name',
      default: '-',
      meaning:
        'A group, by name or number. Programs with this primary group are operators. Stored as `uidgid.config.gid.NUMBER`.',
    },
  }),
  ...directivesOf('service', {
    name: {
      default: 'none; required',
      meaning:
        'The plugin to load: a path relative to the configuration file, or an npm package. Stored as `service.N.name`.',
      own: true,
    },
    ver: {
      type: 'u32',
      default: '0',
      meaning: "Required version of the plugin's engine. Stored as `service.N.ver`.",
      own: true,
    },
  }),
  ...directivesOf('service_settings.*', {
    '*': {
      meaning:
        'A [setting](../reference/services/definition.md#settings) of the defined service with that name. It is not stored in cmap.',
      own: true,
    },
  }),
  ...directivesOf('resources', {
    watchdog_device: {
      meaning: 'Watchdog device that resets the machine when the daemon hangs or a resource fails; `off` for none.',
    },
    watchdog_timeout: {
      type: 'u32',
      default: '6',
      meaning: 'Watchdog timeout in seconds, 2 to 120. The device is fed twice in this time.',
    },
  }),
  ...(['system', 'process'] as const).flatMap((kind) =>
    directivesOf(`resources.${kind}.*`, {
      poll_period: {
        type: 'u64',
        default: '3000',
        meaning: 'Milliseconds between checks of the resource, 500 to 120000.',
      },
      max: {
        default: '-',
        meaning: 'Limit of the resource: percent of memory, or load average. Without it the resource is not checked.',
      },
      recovery: {
        values: ['none', 'watchdog', 'quit', 'reboot', 'shutdown'],
        lenient: true,
        meaning:
          'Action when the resource fails: `watchdog` and `quit` stop feeding the watchdog, `reboot` and `shutdown` act ' +
          'on the machine at once, and `none` only logs the failure.',
      },
    }),
  ),
  ...directivesOf('pload', {
    count: {
      type: 'u32',
      default: '1500000',
      meaning: 'Messages that each node sends in a load test.',
    },
    size: {
      type: 'u32',
      default: '300',
      meaning: 'Size of each load test message in bytes, at most 1 MiB.',
    },
    start: {
      default: '-',
      meaning: 'Starts a load test after which every node exits. It works only when set in cmap at run time.',
      harmless: ['no', ''],
      status: 'refused',
      note: 'It has no effect in the file, as in Corosync. Set it with corosync-cmapctl, or remove it.',
    },
  }),
  ...directivesOf('qb', {
    ipc_type: {
      default: '-',
      meaning: 'The name of `system.qb_ipc_type` in Corosync 2.',
      status: 'ignored',
      note: 'Corosync 3 ignores it too; write "qb_ipc_type" in the system section.',
    },
  }),
  ...directivesOf('nozzle', {
    name: { ...nozzle, meaning: 'Name of a network device over knet.' },
    ipaddr: { ...nozzle, meaning: 'Address of the device.' },
    ipprefix: { ...nozzle, meaning: 'Prefix length of the device.' },
    macaddr: { ...nozzle, meaning: 'MAC address of the device.' },
  }),
]);

/** Sections whose keys other programs define and read from cmap, so no key in them is reported as unknown. */
export const FREE_SECTIONS: readonly string[] = [
  'quorum.device.net',
  'quorum.device.heuristics',
  'logging.logging_daemon',
  'cluster',
];
