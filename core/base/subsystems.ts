/** Corosync's names for the subsystems that have another name in Chorale. */
const COROSYNC_NAMES: Readonly<Record<string, string>> = { VOTEQUORUM: 'VOTEQ', IPC: 'QB' };

/** The canonical name for a subsystem's settings: Corosync's, in capitals. */
export function subsystemKey(name: string): string {
  const capitals = name.toUpperCase();
  return COROSYNC_NAMES[capitals] ?? capitals;
}
