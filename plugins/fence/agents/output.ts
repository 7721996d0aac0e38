const MAX_LINE_LENGTH = 300;
const TIMESTAMP = /^\d{4}-\d\d-\d\d [\d:,]+ /;
/** The agents' library adds these to its errors. The second quotes a value, which could be a password under a misspelled name. */
const NOISE = /Please use '-h'|Ignoring unknown option/;

/** The lines of an agent's output that can explain a failure. */
export function messagesOf(output: string): string[] {
  const lines = output.split('\n').filter((line) => line.trim() !== '' && !NOISE.test(line));
  return lines.map((line) => line.replace(TIMESTAMP, '').trim().slice(0, MAX_LINE_LENGTH));
}

/** The agents' library has found the plug off, or could not switch it on. Some devices give that answer for a plug that they do not have. */
export function wasAlreadyOff(output: string): boolean {
  return /Success: Already OFF|Timed out waiting to power ON/.test(output);
}

/** The agents' library reports a `reboot` as a success if only its "off" has worked. */
export function hasStayedOff(output: string): boolean {
  return output.includes('Timed out waiting to power ON');
}

/** The agents' library has seen the plug change its state, so the plug exists. */
export function hasChangedState(output: string): boolean {
  return /^Success: (Powered OFF|Rebooted)/m.test(output) && !wasAlreadyOff(output);
}

/** The answer to `status`, or to `monitor` on a device with one outlet; undefined for an error. */
export function portStateOf({ exitCode }: { readonly exitCode: number | undefined }): 'on' | 'off' | undefined {
  if (exitCode === 0) return 'on';
  return exitCode === 2 ? 'off' : undefined;
}
