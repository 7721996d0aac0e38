/** The rules of a service that are in force: those that all members know. */
export interface Rules<Name extends string> {
  /** Whether the rule applies. All members get the same answer at the same point of the message order. */
  has(name: Name): boolean;
}

/**
 * Lets a service ask for its rules by name, instead of comparing generations.
 * @param since the first generation of each rule
 * @param generation returns the engine's `generation`
 */
export function rulesOf<Name extends string>(
  since: Readonly<Record<Name, number>>,
  generation: () => number,
): Rules<Name> {
  return { has: (name) => generation() >= since[name] };
}

/** The `generation` that an engine with these rules declares. */
export function latestGeneration(since: Readonly<Record<string, number>>): number {
  return Math.max(0, ...Object.values(since));
}
