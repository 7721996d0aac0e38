import type { ChildProcess } from 'node:child_process';
import { endOf } from '../../core/platform/child-end.js';

export { endOf };

export async function endProcess(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  child.kill(signal);
  await endOf(child);
}
