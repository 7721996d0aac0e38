import { YES_NO, directivesOf } from './directive.js';

/** The `system` section. Changes take effect after a restart. */
export const SYSTEM_DIRECTIVES = directivesOf('system', {
  qb_ipc_type: {
    values: ['native', 'shm', 'socket'],
    field: 'qbIpcType',
    value: 'native',
    default: 'native, which is shm',
    meaning: 'IPC mechanism for clients.',
  },
  ipc_queue_limit: {
    type: 'u32',
    min: 1048576,
    field: 'ipcQueueBytes',
    value: 2147483648,
    meaning:
      'Maximum bytes queued for one client that does not read; beyond that it is disconnected. From 60 % of it on, a CPG client slows down its group.',
    own: true,
  },
  ipc_stall_timeout: {
    type: 'u32',
    min: 100,
    field: 'ipcStallTimeoutMs',
    value: 30000,
    meaning: 'Milliseconds for which a CPG client that reads nothing may slow down its group.',
    own: true,
  },
  ipc_queue_total: {
    type: 'u32',
    min: 1048576,
    default: "a quarter of the machine's or control group's memory, up to 4 GiB; up to half below 1 GiB",
    meaning: 'Maximum bytes queued for all clients; beyond that the client with the longest queue is disconnected.',
    own: true,
  },
  sched_rr: {
    field: 'schedRr',
    value: true,
    meaning: 'Run with real-time priority. Without it, a busy process can delay the token past its timeout.',
  },
  priority: {
    form: 'name',
    field: 'priority',
    default: 'unchanged',
    meaning: 'With `sched_rr: no`: a nice value, or `max` or `min`.',
  },
  rehearsal: {
    values: YES_NO,
    default: 'no',
    meaning: 'Run a JIT warm-up before joining.',
    own: true,
    status: 'ignored',
    harmless: ['no'],
    note: 'The daemon has no JIT warm-up.',
  },
  busy_poll: {
    type: 'u32',
    max: 10000,
    meaning: 'Has no effect: the daemon sleeps between frames.',
    own: true,
  },
  move_to_root_cgroup: {
    values: ['yes', 'no', 'auto'],
    field: 'moveToRootCgroup',
    value: 'auto',
    meaning: 'Move to the root cgroup to get real-time priority; `auto` does so only if that is needed.',
  },
  allow_knet_handle_fallback: {
    values: YES_NO,
    default: 'no',
    meaning: 'Continue if knet may not use privileged operations.',
    status: 'ignored',
    note: 'Chorale needs no privileges for knet links.',
  },
  state_dir: {
    field: 'stateDir',
    default:
      '/var/lib/chorale; with an instance /var/lib/chorale/INSTANCE, without root ~/.local/state/chorale/INSTANCE',
    meaning: 'Existing directory for the data of the node, including its ring id.',
  },
  instance: {
    form: 'name',
    field: 'instance',
    meaning:
      'Name of this node, where several run on one host. It selects the nodelist entry of that name, and separate run files and state directory.',
    own: true,
  },
  cluster_map: {
    field: 'clusterMap',
    value: true,
    meaning:
      'Replicate the cmap keys under `cluster.` to all nodes. Must be the same on every node. See docs/reference/libraries/cluster-map.md.',
    own: true,
  },
  coordination: {
    field: 'coordination',
    value: true,
    meaning:
      'Serve `connect()`: the durable map, locks, queues and topics. Must be the same on every node. See docs/reference/client/overview.md.',
    own: true,
  },
  manage_config: {
    field: 'manageConfig',
    value: false,
    meaning:
      'Let `chorale join`, `chorale node` and `chorale config push` rewrite this file. Must be the same on every node. See docs/reference/cluster/changes.md.',
    own: true,
  },
  join_port: {
    type: 'u32',
    min: 1,
    max: 65535,
    field: 'joinPort',
    value: 5421,
    meaning: 'TCP port for `chorale join`. It is open only while this node has a join token outstanding.',
    own: true,
  },
  flight_recorder: {
    default: 'no',
    meaning:
      'Record all inputs of this node, including message contents, for `chorale replay`: `yes` for `flight-recorder` in the state directory, or a path. See docs/reference/record-and-replay.md.',
    own: true,
  },
  flight_recorder_limit: {
    type: 'u32',
    min: 1048576,
    max: 1073741824,
    field: 'recordingBytes',
    value: 67108864,
    meaning:
      'Size in bytes at which new inputs replace the oldest of the second half. The previous recording is kept, so the disk usage can be twice this.',
    own: true,
  },
  http: {
    default: 'none: off',
    meaning:
      'Address and port for metrics, health checks and the status page, such as `127.0.0.1:9165`. A non-loopback address requires `http_token_file` or `http_ca_file`. See docs/reference/cluster/monitoring.md.',
    own: true,
  },
  http_token_file: {
    form: 'name',
    meaning: 'File with the bearer token for read access, at least 16 characters.',
    own: true,
  },
  http_admin_token_file: {
    form: 'name',
    default: 'none: no operations',
    meaning: 'File with a second token, which also allows operations. Requires `http_token_file`.',
    own: true,
  },
  http_cert_file: {
    form: 'name',
    default: 'none: not encrypted',
    meaning: 'PEM file with the server certificate; enables HTTPS.',
    own: true,
  },
  http_key_file: {
    form: 'name',
    meaning: 'PEM file with the private key of `http_cert_file`.',
    own: true,
  },
  http_ca_file: {
    form: 'name',
    default: 'none: no client certificates',
    meaning: 'PEM file with the certificate authority that must have signed client certificates.',
    own: true,
  },
  http_request_rate: {
    type: 'u32',
    min: 1,
    max: 1000000,
    default: '1000',
    meaning:
      'Requests per second that this node takes from each `access` section with a token. See docs/reference/client/http.md.',
    own: true,
  },
  http_idempotency_timeout: {
    type: 'u32',
    min: 60000,
    max: 604800000,
    default: '3600000',
    meaning: 'Milliseconds for which the cluster keeps the result of a request with an `Idempotency-Key`.',
    own: true,
  },
});
