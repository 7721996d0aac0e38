import { usage } from '../../../client/command/context.js';
import { parseJsonInput } from '../protocol/json-input.js';

/** @param notJson the message for a syntax error */
export function jsonArgument(text: string, notJson: string): unknown {
  try {
    return parseJsonInput(text);
  } catch (error) {
    throw usage(error instanceof SyntaxError ? notJson : (error as Error).message);
  }
}
