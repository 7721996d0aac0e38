import { defineConditions } from 'chorale/sdk/engine';

export const FENCE = defineConditions({
  'fence-stuck': {
    severity: 'critical',
    follows: ['node-absent'],
    text: 'fencing of {name} is stuck after attempt {attempt}: {error}. Repair the device, or switch the node off and run "chorale fence ack {name}"',
    notes: '[Every method has failed](../guides/operators/repair.md#when-fencing-is-stuck).',
  },
  'fence-pending': {
    severity: 'critical',
    follows: ['node-absent'],
    text: '{name} is not fenced yet, and its work waits: {state}',
    notes:
      'This ends by itself, unless the delay is -1, or [all workloads are frozen](failover/applications.md#network-maintenance).',
  },
  'fence-victim-on-ring': {
    severity: 'critical',
    text: '{name} is fenced but still on the ring, and takes no work: restart it, or run "chorale fence unfence" on it',
    notes: 'After power fencing, **the device switched the wrong port**.',
  },
  'fence-unfencing-failed': {
    severity: 'critical',
    text: 'this node cannot unfence itself, and takes no work: {error}',
    remedy: 'repair the device; the node retries',
  },
  'fence-watchdog-failed': {
    severity: 'critical',
    text: 'this node cannot arm its watchdog, and takes no work: {error}',
    remedy: 'load the driver, free the device, or correct "watchdog_device"',
  },
  'fence-watchdog-expiring': {
    severity: 'critical',
    follows: ['quorum-lost'],
    text: 'this node no longer feeds its watchdog, and is about to be reset',
    notes: 'It has lost quorum, or is being fenced.',
  },
  'fence-quorum-unsafe': {
    severity: 'critical',
    text: 'two partitions can stay quorate, and run the same work despite fencing: {overlap}',
    notes: 'See [fencing and quorum](failover/fencing.md#quorum-rules-for-fencing).',
  },
  'fence-port-closed': {
    severity: 'warning',
    text: "this node's fabric port is closed, and stays so while it has no quorum, or has work, lockspaces or mounts",
    notes: 'See [after fabric fencing](failover/fencing.md#after-fabric-fencing).',
  },
  'fence-watchdog-unused': {
    severity: 'warning',
    text: 'the watchdog is not used, because both sides of a partition could be quorate: {obstacle}',
    notes:
      'Use a quorum rule that [the watchdog](failover/fencing.md#watchdog-self-fencing) accepts, or fence devices instead.',
  },
  'fence-device-failing': {
    severity: 'warning',
    follows: ['fence-stuck {name}', 'fence-stuck {error}', 'fence-device-failing {error}'],
    text: 'fence device {name} fails: {error}',
    remedy: 'repair it, and repeat the test with "chorale fence check"',
  },
  'fence-often-averted': {
    severity: 'warning',
    text: '{name} was nearly fenced {count} times in 10 min, and came back each time; check its network and its CPU time',
    notes: 'It appears at the third time. A longer pause would switch the node off.',
  },
  'fence-misconfigured': {
    severity: 'warning',
    text: 'fencing is misconfigured: {problem}',
    notes:
      'That part is not used, unless it `counts without` [evidence](failover/fencing.md#evidence). Correct it and ' +
      'reload.',
  },
  'fence-method-missing': {
    severity: 'warning',
    text: 'no fence method for {nodes}: after a failure, work waits for "chorale fence ack"',
    notes:
      'Configure a [method](failover/fencing.md#fence-devices) that counts, or a [watchdog](failover/fencing.md#watchdog-self-fencing).',
  },
  'fence-service-missing': {
    severity: 'warning',
    text: 'not in the fence domain: {nodes}; load chorale/fence there',
    notes: 'These nodes fence nobody.',
  },
  'fence-beside-fenced': {
    severity: 'warning',
    text: 'the original fenced runs on {nodes}: stop it, or a failed node is fenced twice',
    notes: 'Run `fence_tool leave` first.',
  },
  'fence-beside-pacemaker': {
    severity: 'warning',
    text: "Pacemaker's fencer runs on {nodes}: give the devices to only one of the two, or a failed node is fenced twice",
    notes: 'With Pacemaker, remove `chorale/fence`.',
  },
  'fence-awaits-boot': {
    severity: 'warning',
    follows: ['node-absent'],
    text: 'work waits {wait}. To go on now, run "chorale fence node {name}", or "chorale fence ack {name}" if it is off',
    notes:
      'An absent node gets `startup_wait` to boot: see [starting a stopped ' +
      'cluster](failover/fencing.md#starting-a-stopped-cluster). One of two nodes also waits [for a peer that may be ' +
      'serving](failover/fencing.md#after-the-victim-has-booted).',
  },
  'fence-fabric-race': {
    severity: 'warning',
    text: 'both nodes can stay quorate, and cut each other off with their fabric devices: {overlap}, or use power devices',
    notes: 'See [fencing and quorum](failover/fencing.md#quorum-rules-for-fencing).',
  },
  'fence-restart-loop': {
    severity: 'warning',
    text: 'with two_node, a fenced node that restarts in a partition fences the survivor: remove "wait_for_all: 0"',
    notes: 'See [fencing and quorum](failover/fencing.md#quorum-rules-for-fencing).',
  },
});
