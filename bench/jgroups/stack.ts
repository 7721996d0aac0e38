/** Settings of a JGroups 2.12 protocol stack. */
export interface StackSettings {
  /** Batches messages that are sent in quick succession. A flood needs this, but it would delay a ping. */
  readonly bundling: boolean;
  /** The shared key's file name on the class path. Without it, traffic is not encrypted. */
  readonly keyFile?: string;
  /** The coordinator first. */
  readonly addresses: readonly string[];
}

/** The key's alias and password for ENCRYPT. */
export const KEY = { alias: 'bench', password: 'changeit' } as const;

/** The Java property for the discovery timeout in milliseconds, after which a member assumes that it is the first. */
export const DISCOVERY = 'bench.discovery';

const PORT = 7800;
const POOLS = ['thread_pool', 'oob_thread_pool'].map((pool) =>
  [
    `${pool}.enabled="true" ${pool}.min_threads="2" ${pool}.max_threads="8" ${pool}.keep_alive_time="60000"`,
    // Rejected messages must be retransmitted, so the queue holds all that the credits allow.
    `${pool}.queue_enabled="${pool === 'thread_pool'}" ${pool}.queue_max_size="100000" ${pool}.rejection_policy="Run"`,
  ].join('\n    '),
);

/**
 * The fastest and most reliable stack found for total order (SEQUENCER). TCP avoids multicast's retransmissions; per-connection queues
 * stalled floods for half a second at times; the newer bundler made members block each other. ENCRYPT is below NAKACK: above it, it
 * loses a member's own messages by copying them while the transport adds a header. It uses AES without chaining or integrity
 * protection.
 */
export function stackOf({ bundling, keyFile, addresses }: StackSettings): string {
  const key = `key_store_name="${keyFile}" alias="${KEY.alias}" store_password="${KEY.password}"`;
  return `<config xmlns="urn:org:jgroups">
  <TCP bind_port="${PORT}" tcp_nodelay="true" use_send_queues="false" recv_buf_size="4M" send_buf_size="4M" loopback="true"
    enable_diagnostics="false" enable_bundling="${bundling}" enable_unicast_bundling="${bundling}" bundler_type="old"
    max_bundle_size="64K" max_bundle_timeout="30" timer_type="new" timer.min_threads="2" timer.max_threads="4"
    ${POOLS.join('\n    ')}/>
  <TCPPING initial_hosts="${addresses.map((address) => `${address}[${PORT}]`).join(',')}" port_range="0"
    timeout="\${${DISCOVERY}}" num_initial_members="${addresses.length}"/>
  <FD_SOCK/>
  <FD_ALL timeout="30000"/>
  <VERIFY_SUSPECT timeout="1500"/>
  <BARRIER/>
  ${keyFile === undefined ? '' : `<ENCRYPT ${key} sym_algorithm="AES"/>`}
  <pbcast.NAKACK exponential_backoff="0" use_mcast_xmit="false" gc_lag="0" retransmit_timeout="50,100,300,600,1200" discard_delivered_msgs="true"/>
  <UNICAST timeout="50,100,300,600,1200"/>
  <pbcast.STABLE stability_delay="1000" desired_avg_gossip="50000" max_bytes="4M"/>
  <pbcast.GMS print_local_addr="false" join_timeout="2000" view_bundling="true"/>
  <SEQUENCER/>
  <UFC max_credits="2M" min_threshold="0.4"/>
  <MFC max_credits="2M" min_threshold="0.4"/>
  <FRAG2 frag_size="60K"/>
</config>
`;
}
