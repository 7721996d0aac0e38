import { SaError } from 'chorale/sdk';

/** Memory that a call of a C function is given by pointer. After the call it has what the function wrote. */
export class Block {
  readonly view: DataView;
  /** Pointers in it. */
  readonly pointers: { readonly at: number; readonly to: Block }[] = [];

  constructor(readonly bytes: Uint8Array) {
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Has the pointer at `at` point to another block, or to nothing. */
  point(at: number, to: Block | null): void {
    if (to !== null) this.pointers.push({ at, to });
  }
}

/** A type of C, as x86-64 and arm64 lay it out. */
export interface Layout<T> {
  readonly size: number;
  readonly align: number;
  write(block: Block, at: number, value: T): void;
  read(view: DataView, at: number): T;
}

const LITTLE = true;

export const u8: Layout<number> = {
  size: 1,
  align: 1,
  write: ({ view }, at, value) => view.setUint8(at, value),
  read: (view, at) => view.getUint8(at),
};
export const u16: Layout<number> = {
  size: 2,
  align: 2,
  write: ({ view }, at, value) => view.setUint16(at, value, LITTLE),
  read: (view, at) => view.getUint16(at, LITTLE),
};
export const u32: Layout<number> = {
  size: 4,
  align: 4,
  write: ({ view }, at, value) => view.setUint32(at, value, LITTLE),
  read: (view, at) => view.getUint32(at, LITTLE),
};
export const u64: Layout<bigint> = {
  size: 8,
  align: 8,
  write: ({ view }, at, value) => view.setBigUint64(at, value, LITTLE),
  read: (view, at) => view.getBigUint64(at, LITTLE),
};
/** SaTimeT. */
export const time: Layout<bigint> = {
  size: 8,
  align: 8,
  write: ({ view }, at, value) => view.setBigInt64(at, value, LITTLE),
  read: (view, at) => view.getBigInt64(at, LITTLE),
};
/** SaSizeT, as the TypeScript libraries have it. */
export const size: Layout<number> = {
  size: 8,
  align: 8,
  write: ({ view }, at, value) => view.setBigUint64(at, BigInt.asUintN(64, BigInt(value)), LITTLE),
  read: (view, at) => Number(view.getBigUint64(at, LITTLE)),
};
/** Where something is. To write one, see `Block.point`. */
export const address: Layout<bigint> = { ...u64, write: () => undefined };

/** Bytes within a structure. */
export function bytes(length: number): Layout<Uint8Array> {
  return {
    size: length,
    align: 1,
    write: (block, at, value) => block.bytes.set(value, at),
    read: (view, at) => new Uint8Array(view.buffer, view.byteOffset + at, length).slice(),
  };
}

export function array<T>(of: Layout<T>, length: number): Layout<readonly T[]> {
  return {
    size: length * of.size,
    align: of.align,
    write: (block, at, value) => value.forEach((one, place) => of.write(block, at + place * of.size, one)),
    read: (view, at) => Array.from({ length }, (_, place) => of.read(view, at + place * of.size)),
  };
}

/** The same layout, seen as another type; without `to` it is for reading. */
export function as<T, U>(of: Layout<T>, from: (value: T) => U, to: (value: U) => T = onlyRead): Layout<U> {
  return {
    size: of.size,
    align: of.align,
    write: (block, at, value) => of.write(block, at, to(value)),
    read: (view, at) => from(of.read(view, at)),
  };
}

function onlyRead(): never {
  throw new Error('no function takes one');
}

/** A structure, and where its members are. */
export interface Struct<T> extends Layout<T> {
  readonly at: Readonly<Record<keyof T, number>>;
}

/** A structure with these members, in order. */
export function struct<T extends object>(members: { readonly [K in keyof T]: Layout<T[K]> }): Struct<T> {
  const names = Object.keys(members) as (keyof T)[];
  const at = {} as Record<keyof T, number>;
  let end = 0;
  for (const name of names) {
    at[name] = roundUp(end, members[name].align);
    end = at[name] + members[name].size;
  }
  const align = Math.max(...names.map((name) => members[name].align));
  return {
    at,
    align,
    size: roundUp(end, align),
    write: (block, from, value) => names.forEach((name) => members[name].write(block, from + at[name], value[name])),
    read: (view, from) => Object.fromEntries(names.map((name) => [name, members[name].read(view, from + at[name])])) as T,
  };
}

function roundUp(value: number, to: number): number {
  return Math.ceil(value / to) * to;
}

const NAME_BYTES = 256;
const encoder = new TextEncoder();

/** SaNameT. One that is too long says so. */
export const name: Layout<Uint8Array> = as(
  struct({ length: u16, value: bytes(NAME_BYTES) }),
  ({ length, value }) => value.subarray(0, length),
  (value) => ({ length: value.length, value: value.subarray(0, NAME_BYTES) }),
);

/** A block with this in it. */
export function made<T>(layout: Layout<T>, value: T): Block {
  const block = empty(layout);
  layout.write(block, 0, value);
  return block;
}

/** A block for so many of these. */
export function empty(layout: Pick<Layout<unknown>, 'size'>, count = 1): Block {
  return new Block(new Uint8Array(count * layout.size));
}

/** Text stands for its bytes. What a compiler of C would refuse is refused here. */
export function bytesOf(value: string | Uint8Array): Uint8Array {
  if (typeof value === 'string') return encoder.encode(value);
  if (value instanceof Uint8Array) return value;
  throw new SaError('ERR_INVALID_PARAM', 'these are no bytes for C either');
}

/** A name as a program gives it: null is a null pointer. */
export function nameBlock(value: string | Uint8Array | null | undefined): Block | null {
  return value === null || value === undefined ? null : made(name, bytesOf(value));
}

/** Data as a program gives it. */
export function dataBlock(value: Uint8Array | null | undefined): Block | null {
  return value === null || value === undefined ? null : new Block(Uint8Array.from(bytesOf(value)));
}
