import { defineConditions } from '../../base/conditions.js';

export const WORKLOADS = defineConditions({
  'workload-down': {
    severity: 'critical',
    text: '{subject} is wanted, but running nowhere: {cause}; {remedy}',
    notes:
      'It appears also during a start or a move, and says what the work waits for. The failure that caused it ' +
      'follows as `. Last error: …`. The command at its end shows more. Work that you have ' +
      'locked, disabled or stopped is not wanted, nor is a frozen service; a locked or drained node does not change that. At most ' +
      'ten are listed.',
  },
  'workload-unconfirmed': {
    severity: 'critical',
    text: '{subject} may still run on {nodes}: {cause}; {remedy}',
    notes:
      'It takes the place of `workload-down` while a [lost node](failover/applications.md#nodes-and-fencing) may have the work. ' +
      'Switch that node off before you acknowledge its loss.',
  },
});

export const MEMBERSHIP = defineConditions({
  'quorum-lost': {
    severity: 'critical',
    text: 'not quorate: {votes} of {needed} votes needed; start or reach more nodes',
    notes: 'See [lost quorum](../guides/operators/repair.md).',
  },
  'quorum-awaits-all-nodes': {
    severity: 'critical',
    text: 'not quorate: {votes} of {needed} votes needed; wait_for_all waits for every node once',
    notes: 'Start them, or [force quorum](../guides/operators/repair.md#force-quorum-without-the-missing-nodes).',
  },
  'quorum-lost-in-plugin': {
    severity: 'critical',
    text: 'not quorate: see chorale {plugin} status',
    notes: 'A plugin decides quorum. Its status shows the votes.',
  },
  'config-unsafe': {
    severity: 'critical',
    text: 'the configuration is unsafe: {hazard}',
    notes: 'The running file [allows two quorums](node/daemon.md#validation). Correct it, and push it.',
  },
  'packets-unlisted': {
    severity: 'critical',
    text: 'packets from {addresses} are rejected, as the nodelist has no such address: a removed node that is still quorate means split brain, so power one side off; otherwise add that node and reload, or stop the sender',
    notes:
      'See [split brain](cluster/changes.md#split-brain-after-a-recovery). It may also be NAT, or another cluster ' +
      'on this multicast address, which needs its own `mcastaddr`. The warning lasts a minute.',
  },
  'satellite-id-in-use': {
    severity: 'warning',
    text: 'a machine at {address} is refused as satellite {node}, because the one at {holder} has that id; give each its own nodeid and key',
    notes: 'The cause is often a cloned machine. The warning ends 20 s after the last attempt.',
  },
  'satellite-lost': {
    severity: 'warning',
    text: 'the cluster has lost {satellites}; check each machine, its network and its choraled',
    notes:
      'A satellite was silent until it was [gone](network/satellites.md#failure-behaviour). The warning ends when it returns, ' +
      'when you add it to `satellites.refuse`, or after an hour.',
  },
  'satellite-without-parent': {
    severity: 'critical',
    text: 'this satellite has no parent now: see its log, and check whether a ring node of satellite.parents can be reached',
    notes: 'It loses quorum when its lease expires.',
  },
  'quorum-device-down': {
    severity: 'warning',
    text: 'the quorum device {device} is not alive: see corosync-qdevice on this node',
    notes: 'Restart it, and check `corosync-qdevice-tool -s` and corosync-qnetd.',
  },
  'quorum-device-not-voting': {
    severity: 'warning',
    text: 'the quorum device {device} gives this node no vote: check that corosync-qnetd runs on the witness, and that this node reaches it',
    notes:
      '`corosync-qdevice-tool -sv` shows the connection. The witness also withholds its vote if it has chosen another ' +
      'partition. See [two nodes](../guides/operators/two-nodes.md#other-failures).',
  },
  'quorum-device-unregistered': {
    severity: 'warning',
    text: 'the quorum device is not registered: start corosync-qdevice on this node',
    notes: 'It has exited, or has not started.',
  },
  'packets-undecryptable': {
    severity: 'warning',
    text: 'packets of node {nodes} cannot be decrypted: give all nodes the same key, crypto_cipher and crypto_hash',
    notes: 'Only Corosync then needs a [reload](network/encryption.md#key-rotation).',
  },
  'key-rotation-interrupted': {
    severity: 'warning',
    text: 'a key rotation was interrupted: run "chorale key rotate" again, or with --cancel',
    notes: 'The previous key stays in use.',
  },
  'key-previous-left': {
    severity: 'warning',
    text: 'a key rotation has left the old key in {file}: delete it when all nodes use the new key',
    notes: 'A node failed late in `chorale key rotate`, or `keygen --force` kept the file.',
  },
  'key-rotation-stalled': {
    severity: 'warning',
    text: 'the key rotation waits for node {nodes}: copy the key there and reload, or run "chorale key rotate" with or without --cancel',
    notes: 'The previous key stays in use.',
  },
  'node-flapping': {
    severity: 'warning',
    text: 'node {node} waits because it lost its lease twice within a minute, and rejoins after {seconds} s more without a fault; check its network and its CPU time',
    notes: 'See [flapping nodes](network/leases.md#a-flapping-node-waits). A restart of its daemon ends ' + 'the wait.',
  },
  'merge-failing': {
    severity: 'warning',
    text: 'the merge with node {node} waits because it keeps failing, for {seconds} s or until a path is repaired; run chorale doctor on both sides',
    notes: 'Two nodes of the two rings do not reach each other in both directions.',
  },
  'node-too-old': {
    severity: 'warning',
    text: 'node {node} was stopped, because it runs a release before 0.7.0: upgrade it to 0.7.0 or later, and start it again',
    notes:
      'See [releases before 0.7.0](cluster/old-releases.md). The warning lasts an hour, or until the node returns.',
  },
  'node-absent': {
    severity: 'warning',
    text: 'not on this ring: node {nodes}; check whether choraled or corosync runs there',
    notes: 'If it runs, see [troubleshooting](troubleshooting.md#a-node-does-not-join-the-cluster).',
  },
  'node-unlisted': {
    severity: 'warning',
    text: 'on the ring and not in the nodelist: node {nodes}; make the nodelist the same on all nodes and reload',
    notes: 'The files differ.',
  },
  'node-left': {
    severity: 'info',
    text: 'node {nodes} left {time} ago',
    remedy: 'if nobody stopped it, read its log',
    notes: 'The warning lasts a minute.',
  },
  'node-rejoined': {
    severity: 'info',
    text: 'node {nodes} came back {time} ago, before the ring had excluded it: it has restarted, or was on another ring',
    remedy: 'if nobody restarted it, read its log',
    notes: 'The warning lasts a minute.',
  },
  'ring-interrupted': {
    severity: 'info',
    text: 'the ring broke {time} ago and formed again with the same members: a node was starved of CPU time, or frames were lost',
    notes:
      'The pause exceeded half the token timeout or lease. See ' +
      '[flapping](troubleshooting.md#token-timeouts-and-membership-flapping) if it repeats.',
  },
});

export const NODE = defineConditions({
  'node-not-serving': {
    severity: 'critical',
    text: 'the node is in state {state}: it is not serving clients',
    notes: 'A membership change takes seconds. For `crashed`, read the log and restart the daemon.',
  },
  'interface-down': {
    severity: 'critical',
    text: 'the network interface of this node is down: bring it up',
    notes: 'No interface has its address.',
  },
  'ring-not-forming': {
    severity: 'critical',
    text: '{count} attempts in a row to form a ring have failed: check for a firewall, or a wrong key or address',
    notes: 'Packets pass in only one direction.',
  },
  'state-directory-unwritable': {
    severity: 'critical',
    text: 'cannot write to the state directory: {cause}; free, mount or repair the disk of system.state_dir',
    notes: 'See [disk failures](node/daemon.md#disk-failures).',
  },
  'state-directory-low': {
    severity: 'warning',
    text: 'the disk of the state directory has {mebibytes} MiB free; free space or inodes there, or move system.state_dir',
    notes: 'It appears below 64 MiB. See [disk failures](node/daemon.md#disk-failures).',
  },
  'service-failed': {
    severity: 'critical',
    text: 'service {service} has failed ({failure}): {remedy}',
    notes:
      'Its clients get errors. The remedy is `chorale plugin restart …`, except after a [failed ' +
      'entry](data/diverged-state.md#a-failed-entry). The log has the stack trace, even for `no reason`.',
  },
  'service-id-shared': {
    severity: 'critical',
    text: 'service {name} has id {id} on node {node}, like {others}; they share no calls and no state, and no node can run both: {remedy}',
    notes: 'See [two services with one id](service-ids.md#two-services-with-one-id).',
  },
  'service-id-differs': {
    severity: 'critical',
    text: 'service {name} has id {id} on node {node}, but {others}; these copies share no calls and no state: use one id on all nodes',
    notes: 'Each group of nodes runs it alone.',
  },
  'restart-pending': {
    severity: 'warning',
    text: 'a restart is pending for {settings}: restart this node, or all nodes together for a new transport, port or cluster name',
    notes: 'See [reloading](configuration.md#reloading).',
  },
  'http-unbound': {
    severity: 'warning',
    text: 'the HTTP listener is not bound: {cause}; correct system.http, or free the address',
    notes: 'The daemon retries by itself.',
  },
  'grant-unresolved': {
    severity: 'warning',
    text: 'a grant is not in effect: {problem}',
    notes:
      'The node runs without it; see [a grant that cannot be resolved](node/access.md#a-grant-that-cannot-be-resolved).',
  },
  'token-file-changed': {
    severity: 'warning',
    text: 'a token is valid only until the next reload or start: {problem}',
    notes: 'Its file was emptied, deleted or damaged. To revoke the token now, run `chorale reload`.',
  },
  'token-like-comment': {
    severity: 'warning',
    text: 'line {line} of {file} begins like a comment, but the whole line is a valid token: only "#" before it revokes it',
    notes: 'If the token is in use, [replace it](node/access.md#comments-in-token-files). Then run `chorale reload`.',
  },
  'service-left-out': {
    severity: 'critical',
    text: 'this node runs without service "{name}": {cause}; when that is corrected, run: chorale reload',
    notes: 'Its plugin could not be loaded at the [start](troubleshooting.md#the-daemon-does-not-start).',
  },
  'config-unserved': {
    severity: 'critical',
    text: '{consequence}, because neither Pacemaker nor the original {original} runs for <{element}>: start one, or load {plugin}',
    notes: 'The daemon has [left that work to them](compatibility/cluster-conf.md#fencing-and-services).',
  },
  'service-bugs': {
    severity: 'warning',
    text: 'service {service} had {bugs} bugs: see the log',
    notes: 'It continued after an exception. Report that.',
  },
  'client-slow': {
    severity: 'warning',
    text: '{queued} events wait for process {pid} ({program}), which does not read them fast enough',
    notes: 'It may be [disconnected](node/tuning.md#many-or-slow-clients).',
  },
  'log-lines-lost': {
    severity: 'warning',
    text: '{lines} lost: {cause}',
    notes:
      'It reads `1 log line was lost` or `… log lines were lost`. Check the disk, unless the reason is `a log ' +
      'target was too slow, or did not work for a while`.',
  },
  'service-state-unused': {
    severity: 'warning',
    text: 'service {name} does not use the state of service {other}, which {which}: follow "Renaming a service" in the manual, or load {other} with an id of its own, or move {path} elsewhere',
    notes:
      'The other service `had its id`. A state without a known id, such as one from a backup, is named ' +
      'if it `is not loaded` and this service is empty. See ' +
      '[renaming](service-ids.md#renaming-a-service).',
  },
  'monitoring-hook-failed': {
    severity: 'warning',
    text: "a monitoring hook of service {service} failed ({hook}): {error}; report this to the plugin's author",
    notes: 'The service keeps running. If `it returned a promise`, it must become synchronous.',
  },
  'plugin-warning': {
    severity: 'warning',
    text: '{text}',
    notes: 'A plugin has given a plain text instead of [a condition](plugins/integration.md#conditions).',
  },
});

export const NETWORK = defineConditions({
  'ring-messages-missing': {
    severity: 'critical',
    text: '{diagnosis}',
    notes:
      'It reads `messages from … onward on ring … do not arrive despite retransmissions`, and names the likely ' +
      'cause: packet loss, a full receive buffer, or the MTU if only long frames are missing. The node leaves the ' +
      'ring if this persists. The others show `node … does not receive retransmitted messages`.',
  },
  'ring-tcp-blocked': {
    severity: 'warning',
    text: "there is no TCP connection to node {nodes}; open the ring's ports for TCP",
    notes:
      'Without [these ports](network/ports.md), empty nodes cannot ask an absent node for its state, and only a timeout detects ' +
      'a killed daemon. Without `host_timeout`, only `chorale doctor` reports this.',
  },
  'path-broken': {
    severity: 'warning',
    text: 'the path is broken {paths}; check cables, routes and firewalls',
    notes:
      'Each direction is listed as `from node … to node …`. Both daemons run. See [finding the ' +
      'cause](troubleshooting.md#finding-the-faulty-node-or-path).',
  },
  'path-relayed': {
    severity: 'warning',
    text: 'packets are relayed {paths}; repair the direct path',
    notes: 'They go `through node …`. Programs with their own connections still see the fault.',
  },
  'path-lossy': {
    severity: 'warning',
    text: 'the path is lossy {paths}; look for a bad cable or an overloaded network',
    notes: 'A node that is in every listed path is the likely cause.',
  },
  'node-slow': {
    severity: 'warning',
    text: 'node {node} delays the token: its daemon is stalled {share} of the time; check its CPU time, priority and swapping',
    notes: 'A plugin that blocks the daemon has the same effect, and the log names it.',
  },
  'link-down': {
    severity: 'warning',
    text: 'link {link} to node {nodes} is down, and the ring uses other links: check its cables, switch and firewalls',
    notes: '`chorale cfg rings` shows its addresses.',
  },
  'lease-too-short': {
    severity: 'warning',
    text: 'the round trip to node {node} is {roundTripMs} ms, too long for leases of {leaseMs} ms: write host_timeout: {neededMs} in the totem section',
    notes: 'Above a third of the lease, one lost packet can exclude a node.',
  },
  'frames-retransmitted': {
    severity: 'warning',
    text: '{rate} frames per second are retransmitted: there is packet loss; check the network, or lower totem.window_size',
    notes: 'See [packet loss](troubleshooting.md#retransmits-and-packet-loss).',
  },
  'token-slow': {
    severity: 'warning',
    text: 'the token takes {rotationMs} of {tokenTimeoutMs} ms: a node is slow, or totem.token too short',
    notes: 'See [tuning](node/tuning.md#token-timeout).',
  },
});

type Code = keyof (typeof WORKLOADS.rows & typeof MEMBERSHIP.rows & typeof NODE.rows & typeof NETWORK.rows);

/** `chorale notify` reports these as events of workloads, quorum, nodes and links, and so not again as warnings. */
export const WITH_OWN_EVENT: ReadonlySet<string> = new Set<Code>([
  'workload-down',
  'workload-unconfirmed',
  'quorum-lost',
  'quorum-awaits-all-nodes',
  'quorum-lost-in-plugin',
  'node-not-serving',
  'node-absent',
  'node-left',
  'link-down',
]);
