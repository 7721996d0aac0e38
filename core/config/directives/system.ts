import { YES_NO } from './directive.js';
import type { Directive } from './directive.js';

const supported = { status: 'supported' } as const;

/** The `system` section: the process and its surroundings. All of it waits for the next start. */
export const SYSTEM_DIRECTIVES = [
  {
    path: 'system.qb_ipc_type',
    type: 'str',
    values: ['native', 'shm', 'socket'],
    field: 'qbIpcType',
    value: 'native',
    default: 'native, which is shm',
    meaning: 'How clients talk to the daemon.',
    ...supported,
  },
  {
    path: 'system.ipc_queue_limit',
    type: 'u32',
    min: 1048576,
    field: 'ipcQueueBytes',
    value: 67108864,
    meaning:
      "Chorale's own: bytes that may wait in the daemon for one client that does not read; one more and it is disconnected.",
    own: true,
    ...supported,
  },
  {
    path: 'system.ipc_queue_total',
    type: 'u32',
    min: 1048576,
    field: 'ipcAllQueuesBytes',
    value: 268435456,
    meaning: "Chorale's own: the same for all clients together; then the one with most waiting for it is disconnected.",
    own: true,
    ...supported,
  },
  {
    path: 'system.sched_rr',
    type: 'str',
    values: YES_NO,
    field: 'schedRr',
    value: true,
    meaning: 'Run with real-time priority. Without it any busy process can delay the token past its time-out.',
    ...supported,
  },
  {
    path: 'system.priority',
    type: 'str',
    form: 'name',
    field: 'priority',

    default: 'unchanged',
    meaning: 'With `sched_rr: no`: a nice value, or `max` or `min`.',
    ...supported,
  },
  {
    path: 'system.rehearsal',
    type: 'str',
    values: YES_NO,
    field: 'rehearsal',
    value: true,
    meaning:
      "Chorale's own: before the node joins, messages go round a ring of three nodes inside the daemon, on the loopback interface, so that its code is compiled (about 0.7 s). Without it the first thousands of messages are slow.",
    own: true,
    ...supported,
  },
  {
    path: 'system.busy_poll',
    type: 'u32',
    max: 10000,
    field: 'busyPoll',
    value: 4000,
    meaning:
      "Chorale's own: microseconds for which this node looks for the next message or token, where one is about to come, instead of sleeping; 0 always sleeps. It leaves the processor to whoever needs it. See performance.md.",
    own: true,
    ...supported,
  },
  {
    path: 'system.move_to_root_cgroup',
    type: 'str',
    values: ['yes', 'no', 'auto'],
    field: 'moveToRootCgroup',
    value: 'auto',
    meaning: 'Leave the own cgroup where it forbids real-time priority; auto tries without first.',
    ...supported,
  },
  {
    path: 'system.allow_knet_handle_fallback',
    type: 'str',
    values: YES_NO,
    default: 'no',
    meaning: 'Go on where knet may not use privileged operations.',
    status: 'ignored',
    note: 'Links need no privileges here.',
  },
  {
    path: 'system.state_dir',
    type: 'str',
    field: 'stateDir',

    default:
      '/var/lib/corosync; with an instance /var/lib/corosync/INSTANCE, without root ~/.local/state/chorale/INSTANCE',
    meaning: 'Existing directory for the ring id and other state.',
    ...supported,
  },
  {
    path: 'system.instance',
    type: 'str',
    form: 'name',
    field: 'instance',

    default: 'none',
    meaning:
      "Chorale's own: names one of several nodes on this host. It gets run files and a state directory of its own, and the node of that name in the nodelist is the local one.",
    own: true,
    ...supported,
  },
  {
    path: 'system.cluster_map',
    type: 'str',
    values: YES_NO,
    field: 'clusterMap',
    value: true,
    meaning:
      "Chorale's own: cmap's keys that begin with `cluster.` are the same on all nodes. With `no` they are this node's own; say the same on all nodes. See cluster-map.md.",
    own: true,
    ...supported,
  },
  {
    path: 'system.flight_recorder',
    type: 'str',
    default: 'no',
    meaning:
      "Chorale's own: records what this node is told, with the contents of all messages, so that `chorale replay` can repeat it. `yes`: in `flight-recorder` in the state directory; or the file's path. See recorder.md.",
    own: true,
    ...supported,
  },
  {
    path: 'system.flight_recorder_limit',
    type: 'u32',
    min: 1048576,
    max: 1073741824,
    field: 'recordingBytes',
    value: 67108864,
    meaning:
      "Chorale's own: most bytes of a recording, which ends when it has them. The one before is kept, so twice as many may be used.",
    own: true,
    ...supported,
  },
  {
    path: 'system.http',
    type: 'str',
    default: 'none: off',
    meaning:
      "Chorale's own: address and port, `127.0.0.1:9165` say, of metrics, health and a page that shows the cluster. Where other machines reach it, `http_token_file` or `http_ca_file` has to keep them out. See monitoring.md.",
    own: true,
    ...supported,
  },
  {
    path: 'system.http_token_file',
    type: 'str',
    form: 'name',
    default: 'none',
    meaning:
      "Chorale's own: file with the word, of 16 characters or more, that who asks `http` has to know. It allows reading only.",
    own: true,
    ...supported,
  },
  {
    path: 'system.http_admin_token_file',
    type: 'str',
    form: 'name',
    default: 'none: no operations',
    meaning:
      "Chorale's own: file with a second token, which also allows the page's operations. Requires `http_token_file`.",
    own: true,
    ...supported,
  },
  {
    path: 'system.http_cert_file',
    type: 'str',
    form: 'name',
    default: 'none: not encrypted',
    meaning: "Chorale's own: PEM file with this node's certificate for `http`, which speaks HTTPS then.",
    own: true,
    ...supported,
  },
  {
    path: 'system.http_key_file',
    type: 'str',
    form: 'name',
    default: 'none',
    meaning: "Chorale's own: PEM file with the key of `http_cert_file`.",
    own: true,
    ...supported,
  },
  {
    path: 'system.http_ca_file',
    type: 'str',
    form: 'name',
    default: 'none: no client needs a certificate',
    meaning:
      "Chorale's own: PEM file with the authority that has to have signed the certificates of those who ask `http`.",
    own: true,
    ...supported,
  },
] as const satisfies readonly Directive[];
