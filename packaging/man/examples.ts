import type { Example } from '../../core/client/command/options.js';

/** Examples for the manual pages of the built-in commands. */
export const EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  status: [
    ['Raise an alert if there is a warning:', ['chorale status --check >/dev/null || echo "check $(hostname)"']],
    ['List the members in a script:', ["chorale status --json | jq -r '.members[]'"]],
  ],
  doctor: [
    ['Check a file before the first start:', ['chorale doctor --config corosync.conf']],
    [
      'List the problems in a script:',
      ['chorale doctor --json | jq -r \'.findings[] | select(.status == "problem") | .text\''],
    ],
  ],
  top: [['Append a line to a file every ten seconds:', ['chorale top --delay 10 >>/var/log/chorale-top.log']]],
  plugin: [['Try a changed plugin in the running node:', ['chorale plugin restart counter --fresh']]],
  rings: [
    ['Check in a script that this side has the majority:', ['chorale rings --json | jq -e .majority.hasMajority']],
  ],
  satellites: [
    [
      'List the satellites without a parent:',
      ['chorale satellites --json | jq -r \'.[] | select(.state == "orphaned") | .name\''],
    ],
    [
      'Drain ring node 2 before stopping it, and rebalance when it is back:',
      ['chorale satellites move --from 2', 'chorale satellites move'],
    ],
  ],
  quorum: [
    ['Run a command only if this node is quorate:', ['chorale quorum status >/dev/null && start-the-service']],
    ['Wait for the next change:', ['chorale quorum watch --count 2']],
    ['Lower the expected votes while a node is down for a long time:', ['chorale quorum expected 2']],
  ],
  cmap: [
    [
      'Show the active configuration:',
      ['chorale cmap list totem.', 'chorale cmap get --quiet runtime.config.totem.token'],
    ],
    ['Watch members join and leave:', ['chorale cmap watch --prefix runtime.members.']],
    ['Make the daemon write its state to the log:', ['chorale cmap set runtime.blackbox.dump_state str yes']],
  ],
  cfg: [
    ['Reload after changing corosync.conf on every node:', ['chorale cfg reload']],
    ['List the reachable nodes:', ["chorale cfg nodes --json | jq -r '.[] | select(.reachable) | .name'"]],
  ],
  cpg: [
    [
      'Listen to a group on one node, and send to it from another:',
      ['chorale cpg listen news', 'chorale cpg send news "hello"'],
    ],
    ['List the members of a Pacemaker group:', ['chorale cpg groups crmd']],
  ],
  config: [
    ['Show the effective settings of a file before installing it:', ['chorale config corosync.conf.new']],
    [
      'Compare the configuration with that of another node:',
      ['chorale config /etc/corosync/corosync.conf <(ssh n2 cat /etc/corosync/corosync.conf)'],
    ],
    ['Write a cluster.conf as LDIF:', ['chorale config convert cluster.conf --to ldif --base dc=example,dc=com']],
  ],
  keygen: [
    [
      'Generate a key for a new cluster and copy it to the other nodes:',
      ['chorale keygen', 'for node in n2 n3; do scp -p /etc/corosync/authkey $node:/etc/corosync/; done'],
    ],
  ],
  log: [
    ['Show the warnings and errors of the last ten minutes:', ['chorale log --since -10m --severity warning']],
    [
      'Merge the recent logs of two running nodes:',
      ['chorale log --since -10m <(ssh n1 chorale log --json) <(ssh n2 chorale log --json)'],
    ],
    [
      'Merge the files collected from three nodes:',
      ['chorale log n1/blackbox n2/blackbox n3/flight-recorder --subsystem TOTEM,QUORUM'],
    ],
  ],
  notify: [
    ['Print events:', ['chorale notify -f -o']],
    ['Send SNMP traps to a manager, in the background:', ['chorale notify -m trap.example.com -c public']],
    [
      'Send signed webhooks:',
      [
        'echo "whsec_$(openssl rand -base64 32)" >/etc/corosync/webhook-secret',
        'chorale notify --webhook https://ops.example.com/cluster --webhook-secret-file /etc/corosync/webhook-secret',
      ],
    ],
  ],
  blackbox: [
    ['Find the cause of the last membership change:', ['chorale blackbox --subsystem totem --lines 20']],
    ['After a crash:', ['chorale blackbox --file /var/lib/chorale/blackbox --severity warning']],
  ],
  demo: [['Without a terminal:', ['chorale demo --plain --seconds 10']]],
  replay: [['Show the state of the node after 12.5 seconds:', ['chorale replay flight-recorder --until 12.5']]],
  systemd: [
    ['Run Chorale in place of Corosync:', ['chorale systemd replace-corosync', 'systemctl restart corosync']],
    [
      'Start the daemon at boot, after an installation with npm on a host without Corosync:',
      [
        'chorale systemd >/etc/systemd/system/choraled.service',
        'systemctl daemon-reload',
        'systemctl enable --now choraled',
      ],
    ],
  ],
  completion: [
    [
      'Enable completion in this shell, or system-wide:',
      ['source <(chorale completion bash)', 'chorale completion bash >/etc/bash_completion.d/chorale'],
    ],
  ],
};
