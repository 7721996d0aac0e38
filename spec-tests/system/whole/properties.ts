/** The properties besides those of the fence search and of the procedures' workloads. */
export const Property = {
  CAUSAL: 'causal order: what a node has seen before it sends, every receiver sees first',
  NO_STALE_WRITE: 'AIS handles: a former holder writes nothing',
  DEPLOYED: 'whole: a deployed service keeps its acknowledged changes',
  UNIQUE: 'whole: a counter in the map gives out each number once',
  EFFECT_ONCE: 'whole: an effect runs again only after its error, or a failure of its node',
  EFFECT_RESULT: 'whole: the result of an effect counts once, and no effect is given up',
  STAYS_UP: 'whole: no daemon exits by itself',
  COMMANDS: 'whole: a command succeeds on a healthy cluster',
  SERVES: 'whole: the repaired cluster has one file, and serves all clients',
} as const;
