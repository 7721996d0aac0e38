// The bulk of the state. Arguments: the history, "write" or "verify", the bytes in each store, the version in the map, and the stores.
import { createCipheriv, createHash } from 'node:crypto';
import { connect } from 'chorale';
import { openCheckpoint, openCkpt } from './common.js';

const PIECE_BYTES = 256 * 1024;
const [action, bytes, version, ...stores] = process.argv.slice(3);
const names = Array.from({ length: Math.ceil(Number(bytes) / PIECE_BYTES) }, (_, i) => `ballast/${i}`);

/** Incompressible, and different for each seed. */
function pieceOf(seed: string): Buffer {
  const key = createHash('sha256').update(seed).digest();
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(PIECE_BYTES));
}

function verify(what: string, found: unknown, piece: Buffer): void {
  if (!(found instanceof Uint8Array && piece.equals(found))) throw new Error(`${what} is lost or out of date`);
}

if (stores.includes('map')) {
  await using cluster = await connect();
  for (const name of names) {
    const piece = pieceOf(`${name}/${version}`);
    if (action === 'write') await cluster.map.set(name, piece);
    else verify(`the key ${name}`, (await cluster.map.get(name)).value, piece);
  }
}
if (stores.includes('ckpt')) {
  const ckpt = await openCkpt();
  const checkpoint = await openCheckpoint(ckpt, 'ballast');
  for (const sectionId of names) {
    if (action === 'write') await checkpoint.sectionCreate({ sectionId }, pieceOf(sectionId));
    else verify(`the section ${sectionId}`, (await checkpoint.read([{ sectionId }]))[0], pieceOf(sectionId));
  }
  await ckpt.finalize();
}
