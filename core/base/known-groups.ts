/** @internal The CPG groups by which a node recognizes other cluster software. Those programs send the NUL as part of the name. */
export const KNOWN_GROUPS = {
  pacemakerController: 'crmd\0',
  pacemakerFencer: 'stonith-ng\0',
  sbd: 'sbd:cluster\0',
  dlm: 'dlm:controld\0',
  fenced: 'fenced:daemon\0',
} as const;

/** Whether the groups of an overview, which escapes the NUL, include this one. */
export function hasGroup(groups: readonly { readonly name: string }[], group: string): boolean {
  return groups.some(({ name }) => name === group.replace('\0', '\\x00'));
}
