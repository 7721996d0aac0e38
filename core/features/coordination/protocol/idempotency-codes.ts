// The daemon loads the budget outside its bundle at every start. These codes have their own file, so that it needs no codec then.
export const KEY_REUSED = 'IDEMPOTENCY_KEY_REUSED';
export const TOO_MANY_KEYS = 'TOO_MANY_IDEMPOTENCY_KEYS';
