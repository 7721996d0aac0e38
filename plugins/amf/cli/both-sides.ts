/**
 * Whether both sides of a partition run the applications if nothing fences. `setting` is that of the quorum rule's `Overlap`. Under
 * the other unsafe settings a node also needs the holder lease (`LeasedQuorum`), which only one side has.
 */
export function runsOnBothSides(hasProvider: boolean, setting: string | undefined): boolean {
  return !hasProvider || setting === 'two_node' || setting === 'expected_votes';
}
