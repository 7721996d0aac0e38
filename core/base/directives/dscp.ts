/** A DSCP as Corosync reads it: a lower-case class name of RFC 2474, 2597 or 3246, or a signed decimal, octal or hexadecimal number. */
export function parseDscp(text: string): bigint | undefined {
  if (text === 'ef') return 46n;
  if (/^cs[0-7]$/.test(text)) return 8n * BigInt(text[2]!);
  if (/^af[1-4][1-3]$/.test(text)) return 8n * BigInt(text[2]!) + 2n * BigInt(text[3]!);
  const [, sign, octal, other] = /^([+-]?)(?:(0[0-7]{0,30})|(0x[0-9a-f]{1,30}|[1-9][0-9]{0,30}))$/i.exec(text) ?? [];
  if (sign === undefined) return undefined;
  return BigInt(other ?? `0o${octal!}`) * (sign === '-' ? -1n : 1n);
}
