import type { AdminOperation } from '../index.js';
import type { OpenAmf } from './open.js';

const POLL_MS = 50;

/** Starts an administrative operation and waits for it to complete. Changes in the meantime are passed to `print`. */
export async function operate(
  { amf, follow }: OpenAmf,
  operation: AdminOperation,
  name: string,
  print: (line: string) => void,
): Promise<void> {
  await follow((_severity, text) => print(text));
  await amf.administer(operation, name);
  while (!(await amf.isDone(operation, name))) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
}
