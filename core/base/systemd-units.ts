/** The stop of this unit lasts until the daemon has stopped its workloads. */
export const WORKLOADS_UNIT = 'chorale-workloads.service';

/** The arguments of systemd-run for a unit that has no process. Unlike a drop-in, it needs no daemon-reload. */
export function transientUnit(name: string, properties: readonly string[]): string[] {
  const all = ['Type=oneshot', 'RemainAfterExit=yes', 'IgnoreOnIsolate=yes', ...properties];
  const options = ['--quiet', '--collect', '--no-block', '--no-ask-password', `--unit=${name}`];
  return [...options, ...all.map((property) => `--property=${property}`), '/bin/true'];
}
