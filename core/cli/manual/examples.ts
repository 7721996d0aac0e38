import type { Example } from '../commands/options.js';

/** Examples for the manual pages of the built-in commands. */
export const EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  status: [
    ['Alarm if anything is worth attention:', ['chorale status --check >/dev/null || echo "look at $(hostname)"']],
    ['The members, for a script:', ["chorale status --json | jq -r '.members[]'"]],
  ],
  top: [['A line every ten seconds into a file:', ['chorale top --delay 10 >>/var/log/chorale-top.log']]],
  plugin: [['Try a changed plugin in the running node:', ['chorale plugin restart counter --fresh']]],
  satellites: [
    [
      'Satellites that have no parent now:',
      ['chorale satellites --json | jq -r \'.[] | select(.state == "orphaned") | .name\''],
    ],
    [
      'Empty ring node 2 before it is stopped, and even out when it is back:',
      ['chorale satellites move --from 2', 'chorale satellites move'],
    ],
  ],
  quorum: [
    ['Do something only while this node is quorate:', ['chorale quorum status >/dev/null && start-the-service']],
    ['Wait for the next change:', ['chorale quorum watch --count 2']],
    ['Node n3 will be away for long; the rest shall go on without its vote:', ['chorale quorum expected 2']],
  ],
  cmap: [
    [
      'How the daemon is configured now:',
      ['chorale cmap list totem.', 'chorale cmap get --quiet runtime.config.totem.token'],
    ],
    ['See members come and go:', ['chorale cmap watch --prefix runtime.members.']],
    ['Have the daemon write its state to the log:', ['chorale cmap set runtime.blackbox.dump_state str yes']],
  ],
  cfg: [
    ['After corosync.conf was changed on every node:', ['chorale cfg reload']],
    ['Which nodes are reachable:', ["chorale cfg nodes --json | jq -r '.[] | select(.reachable) | .name'"]],
  ],
  cpg: [
    [
      'Say something to a group, and hear it on another node:',
      ['chorale cpg listen news', 'chorale cpg send news "hello"'],
    ],
    ['Who is in the group of Pacemaker:', ['chorale cpg groups crmd']],
  ],
  config: [
    ['What a file amounts to, before it is used:', ['chorale config corosync.conf.new']],
    [
      'Whether another node has the same in effect:',
      ['chorale config /etc/corosync/corosync.conf <(ssh n2 cat /etc/corosync/corosync.conf)'],
    ],
  ],
  keygen: [
    [
      'A key for a new cluster, on every node:',
      ['chorale keygen', 'for node in n2 n3; do scp -p /etc/corosync/authkey $node:/etc/corosync/; done'],
    ],
  ],
  log: [
    ['What went wrong in the last ten minutes:', ['chorale log --since -10m --severity warning']],
    [
      'The same of two running nodes, in one order:',
      ['chorale log --since -10m <(ssh n1 chorale log --json) <(ssh n2 chorale log --json)'],
    ],
    [
      'What three nodes did, in one order, from the files that they left:',
      ['chorale log n1/blackbox n2/blackbox n3/flight-recorder --subsystem TOTEM,QUORUM'],
    ],
  ],
  notify: [
    ['Print what happens:', ['chorale notify -f -o']],
    ['SNMP traps to a manager, from the background:', ['chorale notify -m trap.example.com -c public']],
    [
      'Signed events for a program of your own:',
      [
        'echo "whsec_$(openssl rand -base64 32)" >/etc/corosync/webhook-secret',
        'chorale notify --webhook https://ops.example.com/cluster --webhook-secret-file /etc/corosync/webhook-secret',
      ],
    ],
  ],
  blackbox: [
    ['What led to the last change of the ring:', ['chorale blackbox --subsystem totem --lines 20']],
    ['After a crash:', ['chorale blackbox --file /var/lib/corosync/blackbox --severity warning']],
  ],
  demo: [['Without a terminal:', ['chorale demo --plain --seconds 10']]],
  replay: [['See the node as it was after 12.5 seconds:', ['chorale replay flight-recorder --until 12.5']]],
  systemd: [
    [
      'Start the daemon with the machine, in the place of Corosync:',
      [
        'systemctl disable --now corosync',
        'chorale systemd >/etc/systemd/system/choraled.service',
        'systemctl daemon-reload',
        'systemctl enable --now choraled',
      ],
    ],
  ],
  completion: [
    [
      'For this shell, or for every bash:',
      ['source <(chorale completion bash)', 'chorale completion bash >/etc/bash_completion.d/chorale'],
    ],
  ],
};
