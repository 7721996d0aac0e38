/** The failure detector for daemons whose process has exited. Their kernels announce the exit, so it does not depend on the ring. */
export interface Witness {
  /** `ended`: there is evidence that the node's process has ended. Never called from inside another call. */
  open(ended: (nodeId: number) => void): void;
  close(): void;
  /** @deprecated Never called: hosts are not probed. */
  ask?(nodeIds: readonly number[], round: number): void;
  /** @deprecated Never called. */
  answers?(answered: (nodeId: number, round: number) => void): void;
  /** @deprecated Never called. */
  watch?(nodeIds: readonly number[], everyMs: number, disturbed: (lateMs: number) => void): void;
}

/** The departure reason of a node whose process is reported to have exited and that does not answer. */
export const ENDED = 'its process has ended';
