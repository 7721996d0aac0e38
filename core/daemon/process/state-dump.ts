import { messageOf } from '../../base/errors.js';
import { asText } from '../../base/plain-json.js';

/** Formats a node's state for the log: one line per component and per service. */
export function stateLines(dump: Readonly<Record<string, unknown>>): string[] {
  const { services, ...parts } = dump;
  const line = (name: string, value: unknown): string => `State of ${name}: ${textOf(value)}`;
  return [
    ...Object.entries(parts).map(([name, value]) => line(name, value)),
    ...Object.entries((services ?? {}) as Record<string, unknown>).map(([name, value]) =>
      line(`service ${name}`, value),
    ),
  ];
}

/** A plugin's state may have a cycle. */
function textOf(value: unknown): string {
  try {
    return asText(value);
  } catch (error) {
    return `dump failed: ${messageOf(error).split('\n', 1)[0]!}`;
  }
}
