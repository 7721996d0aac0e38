/**
 * What another node has stored for a durable service.
 * - `state`, `empty`: its answer.
 * - `unknown`: it runs but does not tell, because its nodelist lacks this node, or it is paused.
 * - `down`: it cannot be reached, or is a Corosync node.
 */
export type PeerState = 'state' | 'empty' | 'unknown' | 'down';

/** Lets a durable engine ask the same service on nodes outside its ring. */
export interface PeerStates {
  /** Calls `done` within seconds, with `failed` if this node lacks the resources, the address or a route to ask. */
  ask(nodeId: number, done: (state: PeerState | 'failed') => void): void;
  /** Sets the source of this node's answers. It returns undefined while the disk is being read, and must change nothing. */
  answerWith(hasState: () => boolean | undefined): void;
}
