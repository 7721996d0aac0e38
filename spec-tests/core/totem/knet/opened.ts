import { createDecipheriv, createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { CAPTURES, readCapture, type CapturedDatagram } from '../../../support/pcap.js';

interface Sealing {
  readonly key: string;
  readonly cipher: string;
  readonly hash: string;
}

const FIRST: Sealing = { key: 'knet-test-authkey', cipher: 'aes-256-cbc', hash: 'sha256' };
const SECOND: Sealing = { key: 'knet-test-authkey-2', cipher: 'aes-128-cbc', hash: 'sha512' };
const SEALINGS: Readonly<Record<string, readonly Sealing[]>> = {
  'knet-aes256-sha256.pcap': [FIRST],
  'knet-rekey.pcap': [FIRST, SECOND],
};

export const KNET_CAPTURES = ['knet-plain.pcap', 'knet-zlib.pcap', ...Object.keys(SEALINGS)];

/** The packets of a capture, opened with the key that fits. */
export function openedCapture(name: string): CapturedDatagram[] {
  const sealings = SEALINGS[name];
  return readCapture(name).map((datagram) => {
    if (sealings === undefined) return datagram;
    const payload = sealings.map((sealing) => open(datagram.payload, sealing)).find((plain) => plain !== undefined);
    if (payload === undefined) throw new Error(`${name}: no key opens a packet of ${datagram.payload.length} bytes`);
    return { ...datagram, payload };
  });
}

function open(packet: Uint8Array, { key, cipher, hash }: Sealing): Uint8Array | undefined {
  const secret = readFileSync(new URL(key, CAPTURES));
  const digestBytes = createHmac(hash, secret).digest().length;
  const sealed = packet.subarray(0, packet.length - digestBytes);
  if (!createHmac(hash, secret).update(sealed).digest().equals(packet.subarray(sealed.length))) return undefined;
  const keyBytes = Number(/\d+/.exec(cipher)![0]) / 8;
  const decipher = createDecipheriv(cipher, secret.subarray(0, keyBytes), sealed.subarray(0, 16));
  return new Uint8Array(Buffer.concat([decipher.update(sealed.subarray(16)), decipher.final()]));
}
