import type { AdminOperation } from '../index.js';
import type { OpenAmf } from './open.js';

const LOOK_MS = 50;

/** Does an operation, and waits until it has come about; `say` is told what happens meanwhile. */
export async function operate(
  { amf, follow }: OpenAmf,
  operation: AdminOperation,
  name: string,
  say: (line: string) => void,
): Promise<void> {
  await follow((_severity, text) => say(text));
  await amf.administer(operation, name);
  while (!(await amf.isDone(operation, name))) await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
}
