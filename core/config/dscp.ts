/** A DSCP as Corosync reads it: a class name of RFC 2474, 2597 or 3246, or a decimal, octal or hexadecimal number. */
export function parseDscp(written: string): bigint | undefined {
  const text = written.toLowerCase();
  if (text === 'ef') return 46n;
  if (/^cs[0-7]$/.test(text)) return 8n * BigInt(text[2]!);
  if (/^af[1-4][1-3]$/.test(text)) return 8n * BigInt(text[2]!) + 2n * BigInt(text[3]!);
  if (/^0[0-7]{1,8}$/.test(text)) return BigInt(`0o${text}`);
  return /^0x[0-9a-f]{1,8}$/.test(text) ? BigInt(text) : undefined;
}
