/** A line that the old versions understood in spite of a comment: their parser stops at a brace, and `atoi` and `inet_aton` at a space. */
const COMMENTED = /^([ \t]*(?:\w+[ \t]*\{|\}|\w+[ \t]*:[ \t]*[\d.]+(?=[ \t])))[ \t]*(?:#|\/\/).*$/gm;

/**
 * Removes the comments that openais and Corosync 1 ignore at the end of a line. Those after a word stay, because they were part of the
 * value: `secauth: off # for now` asked for encryption.
 */
export function withoutTrailingComments(bytes: Buffer): Buffer {
  return Buffer.from(bytes.toString('latin1').replace(COMMENTED, '$1'), 'latin1');
}
