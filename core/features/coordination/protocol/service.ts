/** The service behind `connect()`. Its operation and notice ids: 8 to 15 members and topics, 16 to 31 map, 32 to 47 locks, 48 to 63 queues. */
export const COORDINATION_SERVICE = { id: 43, name: 'coordination' } as const;
