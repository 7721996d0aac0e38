/** Sends a signal to a process group. Failure proves nothing: only `Processes.end` confirms that its processes are gone. */
export function signalGroup(group: number, name: string): void {
  signal(-group, name);
}

/** Returns false if the process may not be signalled. */
export function signal(pid: number, name: string): boolean {
  try {
    process.kill(pid, name);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'EPERM';
  }
}
