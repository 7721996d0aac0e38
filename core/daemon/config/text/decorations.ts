import { trimInvisible, firstInvisible, visibleWord } from '../../../platform/text/invisible.js';

/** A value stripped of quotes, comments and similar decorations, which Corosync would keep. */
export interface BareValue {
  readonly text: string;
  /** The decorations that were stripped; empty for a clean value. */
  readonly decorations: readonly Decoration[];
}

export type Decoration = 'invisible' | 'quotes' | 'comment' | 'punctuation';

/** The wording for each decoration in messages. */
export const DECORATIONS: Readonly<Record<Decoration, { readonly what: string; readonly advice: string }>> = {
  invisible: { what: 'an invisible character', advice: 'without the invisible character' },
  quotes: { what: 'the quotation marks', advice: 'without quotation marks' },
  comment: { what: 'the comment', advice: 'a comment needs a line of its own' },
  punctuation: { what: 'the punctuation at its end', advice: 'without punctuation at its end' },
};

const QUOTED = /^["'`\u2018-\u201f\u00ab\u00bb]+(.*?)["'`\u2018-\u201f\u00ab\u00bb]+$/s;
const PUNCTUATION = /[ \t]*[,;]+$/;
/** In free text, a comment must follow whitespace. */
const COMMENT_IN_TEXT = /(?:^|[ \t]+)(?:#|;|\/\/|\/\*).*$/s;
const COMMENT = /(?:[ \t]*#|[ \t]*;|(?:^|[ \t]+)\/\/|[ \t]*\/\*).*$/s;

/**
 * Strips quotation marks, comments and similar decorations from a value.
 * @param isText the value is free text, so a `#` within a word does not start a comment
 */
export function bareValue(value: string, isText: boolean): BareValue {
  const decorations = new Set<Decoration>();
  let text = value;
  const take = (decoration: Decoration, rest: string): boolean => {
    if (rest === text) return false;
    decorations.add(decoration);
    text = rest;
    return true;
  };
  const comment = isText ? COMMENT_IN_TEXT : COMMENT;
  while (
    take('invisible', withoutInvisible(text, isText)) ||
    take('quotes', text.replace(QUOTED, '$1')) ||
    take('punctuation', text.replace(PUNCTUATION, '')) ||
    take('comment', text.replace(comment, ''))
  );
  return { text, decorations: [...decorations] };
}

/** Free text is only trimmed; numbers and keywords also lose zero-width characters inside. */
function withoutInvisible(text: string, isText: boolean): string {
  if (firstInvisible(text) === undefined) return text;
  return isText ? trimInvisible(text) : visibleWord(text);
}

/** The address that the resolver reads from an IPv4 address with leading zeros, if octal notation changes it. */
export function octalAddress(text: string): string | undefined {
  if (!/^[0-7]+(?:\.[0-7]+){3}$/.test(text) || !/(?:^|\.)0\d/.test(text)) return undefined;
  const octets = text.split('.');
  const read = octets.map((octet) => parseInt(octet, octet.startsWith('0') ? 8 : 10));
  return read.every((octet, i) => octet === Number(octets[i])) ? undefined : read.join('.');
}

/** Detects a URL, port, prefix or list in place of an address, and returns the plain address with the reason. */
export function malformedAddress(value: string): { readonly address: string; readonly why: string } | undefined {
  const found = (address: string | undefined, why: string) => (address ? { address, why } : undefined);
  const [, afterScheme] = /^[a-z]+:\/\/([^/]+)\/?$/i.exec(value) ?? [];
  const [, inBrackets] = /^\[([^\]]+)\](?::\d+)?$/.exec(value) ?? [];
  const [, beforePrefix] = /^([^/]+)\/[\d.]+$/.exec(value) ?? [];
  const [, beforePort, port] = /^([^:]+):(\d+)$/.exec(value) ?? [];
  const [, firstOfSeveral] = /^([^\s,;]+)[\s,;]+[^\s,;]/.exec(value) ?? [];
  return (
    found(afterScheme, 'an address here is not a URL') ??
    found(inBrackets, 'an address here has neither brackets nor a port') ??
    found(beforePrefix, 'an address here has no prefix length') ??
    found(beforePort, `the port is set by "mcastport: ${port!}" in totem { interface { } }`) ??
    found(firstOfSeveral, 'a link has one address')
  );
}
