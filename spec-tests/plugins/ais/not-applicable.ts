/** Rows that cannot be tested with the C libraries, and why. */
export const NOT_APPLICABLE_IN_C: Readonly<Record<string, string>> = {
  'LCK-LOCK-25': 'orphan locks are supported',
  'LCK-ORPH-18': 'orphan locks are supported',
};

/** Rows that cannot be tested with the TypeScript libraries, and why. */
export const NOT_APPLICABLE: Readonly<Record<string, string>> = {
  'COM-INIT-04': 'there is no output pointer for the handle: it is the result',
  'COM-INIT-06': 'there is no output pointer for the handle: it is the result',
  'COM-SEL-02': 'there is no output pointer: the selection object is the result',
  'CLM-GET-06': 'there is no output pointer: the node is the result',
  'CKPT-INIT-05': 'there is no output pointer: the selection object is the result',
  'CKPT-OPEN-16': 'there is no output pointer: the checkpoint is the result',
  'CKPT-STAT-03': 'there is no output pointer: the status is the result',
  'CKPT-SCRE-07': 'the size is that of the data: data null is a section of no bytes',
  'CKPT-ITER-07': 'there is no output pointer: the iteration is the result',
  'CKPT-ITER-11': 'there is no output pointer: the descriptor is the result',
  'CKPT-WR-03': 'there is no output pointer: the index is in the error',
  'CKPT-RD-12': 'there is no output pointer: the index is in the error',
  'EVT-ALLOC-02': 'there is no output pointer: the event is the result',
  'EVT-PUB-04': 'there is no output pointer: the id is the result',
  'MSG-INIT-09': 'there is no output pointer: the selection object is the result',
  'MSG-GET-04': 'there are no output pointers: message and sender id are the result',
  'LCK-INIT-05': 'there is no output pointer: the selection object is the result',
  'LCK-INIT-10': 'there is no output pointer: the options are the result',
  'LCK-LOCK-19': 'there are no output pointers: id and status are the result',
  ...NOT_APPLICABLE_IN_C,
  'TMR-INIT-09': 'there is no output pointer: the selection object is the result',
  'TMR-CAN-06': 'there is no output pointer: the data is the result',
  'TMR-GET-05': 'there is no output pointer: the remaining time is the result',
  'TMR-GET-08': 'there is no output pointer: the list of attributes is the result',
  'TMR-GET-10': 'there is no output pointer: the time is the result',
  'TMR-GET-12': 'there is no output pointer: the tick is the result',
  'AMF-NAME-03': 'there is no output pointer: the name is the result',
};
