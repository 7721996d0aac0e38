/** The bytes of clustat and clusvcadm, written from the protocol's description and not with the product's codec. */

export const ACTION = 0x138582;

export function request(command: number, { argument = 0, action = 0, service = '', nodeId = 0 } = {}): Buffer {
  const length = command === ACTION ? 104 : 24;
  const bytes = Buffer.alloc(8 + length);
  bytes.writeUInt32LE(length);
  bytes[4] = 4;
  for (const [at, word] of [0x123abc00, length, command, argument].entries()) bytes.writeUInt32BE(word, 8 + 4 * at);
  if (command !== ACTION) return bytes;
  bytes.write(service, 32);
  bytes.writeUInt32BE(action, 96);
  bytes.writeUInt32BE(nodeId, 104);
  return bytes;
}

/** Each reply as a list: its command and argument, the result and owner of an action, or a service's record. */
export function replies(stream: Uint8Array): (string | number)[][] {
  const bytes = Buffer.from(stream);
  if (bytes.length === 0) return [];
  const end = 8 + bytes.readUInt32LE();
  const word = (at: number): number => bytes.readInt32BE(8 + at);
  const name = bytes.toString('utf8', 32, 96).replace(/\0+$/, '');
  const read = {
    32: () => [word(8), word(12)],
    112: () => [name, word(100), word(96)],
    136: () => [name, word(104), word(96), word(100), word(108), word(116), word(120)],
  }[end]!;
  return [read(), ...replies(bytes.subarray(end))];
}
