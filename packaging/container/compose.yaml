# Three nodes on this machine: docker compose -f packaging/container/compose.yaml up
name: chorale
x-node: &node
  image: chorale
  build:
    context: ../..
    dockerfile: packaging/container/Containerfile
  # Reaps orphaned processes.
  init: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # Real-time priority and locked memory, both optional.
  ulimits: { rtprio: 99, memlock: -1 }
  # 1 to 3 MB per client.
  shm_size: 256m
  stop_grace_period: 15s
  volumes: ['./corosync.conf:/etc/corosync/corosync.conf:ro']
services:
  n1:
    <<: *node
    hostname: n1
    networks: { ring: { ipv4_address: 10.89.77.11 } }
  n2:
    <<: *node
    hostname: n2
    networks: { ring: { ipv4_address: 10.89.77.12 } }
  n3:
    <<: *node
    hostname: n3
    networks: { ring: { ipv4_address: 10.89.77.13 } }
networks:
  ring:
    ipam:
      config: [{ subnet: 10.89.77.0/24 }]
