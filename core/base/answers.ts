/** Clients that reply at once to delivered messages, above all those that wait for their own last message. */
export interface Answers {
  /** Whether a client is likely to reply now. */
  expected(): boolean;
  /** Wakes the clients that have received a message. */
  wake(): void;
  /** Waits at most `ms` for a reply. Returns true if a client has made a request; any message from it is then queued. */
  within(ms: number): boolean;
}
