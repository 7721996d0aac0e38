/** The corosync.conf that `chorale init` writes for a cluster's first node. */
export function initialConfig(cluster: string, name: string, links: readonly string[]): string {
  return `# To change a setting, edit this file on one node and run "chorale config push" there. See choraled.conf(5).

totem {
  version: 2
  cluster_name: ${cluster}
  # The cluster raises this with each change.
  config_version: 1
  transport: knet
  secauth: on
  # Leases: a node that is silent for this many milliseconds has failed. Delete this line if nodes or
  # the network can pause for half as long, as with VM snapshots, spanning tree or switch restarts.
  host_timeout: 500
  # Nodes that lose each other send through a third one.
  relay: yes
}

# "chorale join" and "chorale node remove" maintain this list.
nodelist {
  node {
    name: ${name}
    nodeid: 1
${links.map((address, link) => `    ring${link}_addr: ${address}`).join('\n')}
  }
}

quorum {
  provider: corosync_votequorum
}

logging {
  to_syslog: yes
  to_stderr: no
}

system {
  manage_config: yes
}
`;
}
