import type { ClusterEvent, ConnectionEvent } from '../events.js';
import { element, integer, oid, Tag, text } from './ber.js';

/** COROSYNC-MIB; docs/reference/cluster/notifications.md has its table. */
const COROSYNC = '1.3.6.1.4.1.35488';
const NOTICES = {
  node: `${COROSYNC}.0.1`,
  quorum: `${COROSYNC}.0.2`,
  link: `${COROSYNC}.0.4`,
  service: `${COROSYNC}.0.100`,
} as const;
const OBJECT = `${COROSYNC}.1`;
const NODE_NAME = `${OBJECT}.1`;
const NODE_ID = `${OBJECT}.2`;
const NODE_STATUS = `${OBJECT}.3`;
const NODE_ADDRESS = `${OBJECT}.4`;
const LOCAL_NODE_ID = `${OBJECT}.5`;
const QUORUM_STATUS = `${OBJECT}.21`;
const LINK_NUMBER = `${OBJECT}.60`;
const LINK_STATUS = `${OBJECT}.61`;
const SERVICE_NAME = `${OBJECT}.100`;
const SERVICE_SUBJECT = `${OBJECT}.101`;
const SERVICE_STATUS = `${OBJECT}.102`;
const SERVICE_CAUSE = `${OBJECT}.103`;
/** Keeps a trap within one datagram. */
const MAX_CAUSE_LENGTH = 255;

const UPTIME = '1.3.6.1.2.1.1.3.0';
const TRAP_OID = '1.3.6.1.6.3.1.1.4.1.0';
const VERSION_2C = 1;

type Variable = readonly [name: string, value: Buffer];

/**
 * An SNMP v2c trap as corosync-notifyd sends it: the same variables in the same order, and the seconds since 1970 in the place of the
 * uptime. Undefined for events that have none: connections.
 */
export function trapOf(event: ClusterEvent, community: string, requestId: number): Buffer | undefined {
  if (event.kind === 'connection') return undefined;
  const variables: Variable[] = [
    [UPTIME, integer(Math.floor(event.timeMs / 1000) % 2 ** 32, Tag.TIME_TICKS)],
    [TRAP_OID, oid(NOTICES[event.kind])],
    ...variablesOf(event),
  ];
  const list = element(Tag.SEQUENCE, ...variables.map(([name, value]) => element(Tag.SEQUENCE, oid(name), value)));
  const trap = element(Tag.TRAP_V2, integer(requestId), integer(0), integer(0), list);
  return element(Tag.SEQUENCE, integer(VERSION_2C), text(community), trap);
}

function variablesOf(event: Exclude<ClusterEvent, ConnectionEvent>): Variable[] {
  const unsigned = (value: number): Buffer => integer(value, Tag.UNSIGNED32);
  switch (event.kind) {
    case 'node':
      return [
        [NODE_NAME, text(event.name)],
        [NODE_ID, unsigned(event.nodeId)],
        [NODE_ADDRESS, text(event.address)],
        [NODE_STATUS, text(event.state)],
      ];
    case 'quorum':
      return [
        [NODE_NAME, text(event.localName)],
        [NODE_ID, unsigned(event.localId)],
        [QUORUM_STATUS, text(event.state)],
      ];
    case 'link':
      return [
        [NODE_NAME, text(event.localName)],
        [LOCAL_NODE_ID, unsigned(event.localId)],
        [NODE_ID, unsigned(event.nodeId)],
        [LINK_NUMBER, integer(event.link)],
        [LINK_STATUS, text(event.state)],
      ];
    case 'service':
      return [
        [NODE_NAME, text(event.localName)],
        [LOCAL_NODE_ID, unsigned(event.localId)],
        [NODE_ID, unsigned(event.nodeId)],
        [SERVICE_NAME, text(event.service)],
        [SERVICE_SUBJECT, text(event.name)],
        [SERVICE_STATUS, text(event.state)],
        [SERVICE_CAUSE, text((event.cause ?? '').slice(0, MAX_CAUSE_LENGTH))],
      ];
  }
}
