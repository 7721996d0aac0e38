/** A manager asks twice, before it releases a node and before it starts work, so both answers have to be wrong. */
export const CLEARS_VICTIMS = `return fencing && Object.create(fencing, {
  mayTakeOver: { value: true },
  stateOf: { value: (node: number) => fencing.stateOf(node).replace('victim', 'fenced') },
});`;
