/** `sealed knet` uses aes256 and sha256, as set-up tools configure; `gcm ...` uses Chorale's own cipher. */
export type Transport = 'udpu' | 'udp' | 'iba' | 'knet' | 'sealed knet' | 'gcm knet' | 'gcm udpu' | 'gcm iba';

const KEY = `  key: ${'k'.repeat(255)}`;
export const ENCRYPTION = { sealed: ['  secauth: on', KEY], gcm: ['  crypto_cipher: aes256-gcm', KEY] } as const;

/** Settings shared by all nodes of a benchmarked cluster, of either system. */
export interface ClusterSettings {
  readonly nodes: number;
  /** The lowest node id; 1 if not given. */
  readonly firstId?: number;
  readonly transport: Transport;
  /** The address of node `id`, 1 to `nodes`. */
  readonly addressOf: (id: number) => string;
  /** The `bindnetaddr` for `udp`. */
  readonly network: string;
  /** The representative never holds the token, so an idle ring rotates at full speed. */
  readonly spinning: boolean;
  /** Daemons have real-time priority, as when they are installed. */
  readonly realTime?: boolean;
}

/** The corosync.conf that every node of a run reads. */
export function configurationOf(settings: ClusterSettings): string {
  const { nodes, transport, addressOf, network, spinning, realTime = false } = settings;
  const link = [
    '  interface {',
    `    bindnetaddr: ${network}`,
    '    mcastaddr: 239.255.7.1',
    '    mcastport: 5405',
    '    ttl: 1',
    '  }',
  ];
  const members = Array.from({ length: nodes }, (_, i) => i + (settings.firstId ?? 1)).flatMap((id) => [
    '  node {',
    `    ring0_addr: ${addressOf(id)}`,
    `    name: n${id}`,
    `    nodeid: ${id}`,
    '  }',
  ]);
  const [carrier, sealing] = transport.split(' ').reverse() as [string, keyof typeof ENCRYPTION | undefined];
  return [
    'totem {',
    '  version: 2',
    '  cluster_name: bench',
    `  transport: ${carrier}`,
    ...(sealing === undefined ? [] : ENCRYPTION[sealing]),
    '  token: 1000',
    ...(spinning ? ['  seqno_unchanged_const: 1000000000'] : []),
    ...(transport === 'udp' ? link : []),
    '}',
    'nodelist {',
    ...members,
    '}',
    'quorum {',
    '  provider: corosync_votequorum',
    '}',
    'logging {',
    '  to_stderr: yes',
    '  to_syslog: no',
    '}',
    'system {',
    `  sched_rr: ${realTime ? 'yes' : 'no'}`,
    // Inside a container knet may not have the socket buffers it asks for.
    ...(carrier === 'knet' ? ['  allow_knet_handle_fallback: yes'] : []),
    '}',
    '',
  ].join('\n');
}
