/** Programs that answer at once to what this node delivers to them, most of all those that wait for their own last message. */
export interface Answers {
  /** Whether one is likely to answer now. */
  expected(): boolean;
  /** Wakes those that something was delivered to. */
  wake(): void;
  /** Waits for an answer, `ms` at most. True: somebody has asked for something, and what it sends is queued. */
  within(ms: number): boolean;
}
