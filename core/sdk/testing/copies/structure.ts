import { inspect } from 'node:util';

/** A place in which a loaded state differs from the original. */
export interface Difference {
  /** As an expression, such as `state.get('nails').owner`. */
  readonly path: string;
  /** The same without keys and indexes, and so equal for all items of a collection. */
  readonly field: string;
  readonly original: unknown;
  readonly loaded: unknown;
}

/** A collection whose loaded copy has the same items in another order. */
export interface Reordering {
  readonly path: string;
  /** Gives the original that order. Its items stay the same objects, so references to them remain valid. */
  adopt(): void;
}

type Place = Pick<Difference, 'path' | 'field'>;
type Fields = Record<string, unknown>;

/** A handler may keep its whole context where it needs only the `ReplyTo`. */
const CONTEXT_FIELDS = ['node', 'time', 'sequence', 'revision'];

/** The value for an error message. */
export function shown(value: unknown): string {
  return inspect(value, { depth: 4, breakLength: Infinity, maxArrayLength: 10, maxStringLength: 80 }).slice(0, 500);
}

/** Compares a state with a copy, field by field. It sees neither functions nor `#private` fields. */
export class StructureComparison {
  readonly differences: Difference[] = [];
  readonly reorderings: Reordering[] = [];
  /** From the original's objects to the copy's. A state may have cycles. */
  private readonly counterparts = new Map<object, object>();
  /** A list instead of recursion, because a state may be a long chain. */
  private readonly pending: [original: unknown, loaded: unknown, place: Place][];

  constructor(original: unknown, loaded: unknown) {
    this.pending = [[original, loaded, { path: 'state', field: 'state' }]];
    for (const pair of this.pending) this.compare(...pair);
  }

  private compare(original: unknown, loaded: unknown, place: Place): void {
    if (original === loaded || typeof original === 'function' || Object.is(original, loaded)) return;
    // A codec gives a missing field its default.
    if ((original === undefined || original === null) && isEmpty(loaded)) return;
    if (!isObject(original) || !isObject(loaded) || kindOf(original) !== kindOf(loaded))
      return this.differ(place, original, loaded);
    if (this.counterparts.has(original)) return;
    this.counterparts.set(original, loaded);
    if (original instanceof Map) this.compareMaps(original, loaded as typeof original, place);
    else if (original instanceof Set) this.compareSets(original, loaded as typeof original, place);
    else if (Array.isArray(original)) this.compareArrays(original, loaded as unknown[], place);
    else if (original instanceof Date || ArrayBuffer.isView(original) || original instanceof ArrayBuffer) {
      if (Buffer.compare(bytesOf(original), bytesOf(loaded as typeof original)) !== 0)
        this.differ(place, original, loaded);
    } else this.compareFields(original as Fields, loaded as Fields, place);
  }

  private compareMaps(original: Map<unknown, unknown>, loaded: Map<unknown, unknown>, place: Place): void {
    const keys = this.pair(original, loaded, place);
    if (keys === undefined) return;
    for (const [key, loadedKey] of keys) {
      const item = { path: `${place.path}.get(${shown(key)})`, field: `${place.field}[]` };
      this.pending.push([key, loadedKey, item], [original.get(key), loaded.get(loadedKey), item]);
    }
    this.noteOrder(place, [...original.keys()], [...keys.keys()], (key) => {
      const value = original.get(key);
      Map.prototype.delete.call(original, key);
      Map.prototype.set.call(original, key, value);
    });
  }

  private compareSets(original: Set<unknown>, loaded: Set<unknown>, place: Place): void {
    const items = this.pair(original, loaded, place);
    if (items === undefined) return;
    const item = { path: `an item of ${place.path}`, field: `${place.field}[]` };
    for (const [one, other] of items) this.pending.push([one, other, item]);
    this.noteOrder(place, [...original], [...items.keys()], (one) => {
      Set.prototype.delete.call(original, one);
      Set.prototype.add.call(original, one);
    });
  }

  private compareArrays(original: unknown[], loaded: unknown[], place: Place): void {
    if (original.length !== loaded.length) return this.differ(place, original, loaded);
    const field = `${place.field}[]`;
    original.forEach((item, at) => this.pending.push([item, loaded[at], { path: `${place.path}[${at}]`, field }]));
  }

  private compareFields(original: Fields, loaded: Fields, place: Place): void {
    const isPlain = Object.getPrototypeOf(original) === Object.prototype || Object.getPrototypeOf(original) === null;
    if (!isPlain && hasMethods(original) && Object.getPrototypeOf(original) !== Object.getPrototypeOf(loaded))
      return this.differ(place, original, loaded);
    const isContext = 'owner' in original && 'call' in original && original['sequence'] === original['revision'];
    const [names, loadedNames] = [Object.keys(original), Object.keys(loaded)];
    for (const name of new Set([...names, ...loadedNames])) {
      if (isContext && 'revision' in original && CONTEXT_FIELDS.includes(name) && !(name in loaded)) continue;
      this.pending.push([
        original[name],
        loaded[name],
        { path: `${place.path}.${name}`, field: `${place.field}.${name}` },
      ]);
    }
    // A plain object may serve as a map.
    const hasSameNames = names.length === loadedNames.length && names.every((name) => Object.hasOwn(loaded, name));
    if (!isPlain || !hasSameNames || !Object.isExtensible(original)) return;
    this.noteOrder(place, names, loadedNames, (name) => {
      const descriptor = Object.getOwnPropertyDescriptor(original, name)!;
      Reflect.deleteProperty(original, name);
      Object.defineProperty(original, name, descriptor);
    });
  }

  /** From the original's keys to the copy's, in the copy's order. Undefined if they are not the same keys. */
  private pair(original: Keyed, loaded: Keyed, place: Place): Map<unknown, unknown> | undefined {
    const unpaired = new Map<unknown, unknown[]>();
    for (const key of [...original.keys()].reverse()) {
      const likeness = likenessOf(key);
      if (unpaired.get(likeness)?.push(key) === undefined) unpaired.set(likeness, [key]);
    }
    const pairs = Array.from(loaded.keys(), (key) => [unpaired.get(likenessOf(key))?.splice(-1) ?? [], key] as const);
    // Objects that look different are paired in their order, so that the comparison can name the field.
    const rest = new Set([...unpaired.values()].flat());
    const left = [...original.keys()].filter((key) => rest.has(key)).reverse();
    if (original.size !== loaded.size || !left.every(isObject)) return void this.differ(place, original, loaded);
    return new Map(pairs.map(([found, key]) => [found.length > 0 ? found[0] : left.pop(), key]));
  }

  private noteOrder<K>(
    { path }: Place,
    present: readonly K[],
    wanted: readonly K[],
    moveToEnd: (key: K) => void,
  ): void {
    if (present.some((key, at) => !Object.is(key, wanted[at])))
      this.reorderings.push({ path, adopt: () => wanted.forEach(moveToEnd) });
  }

  private differ(place: Place, original: unknown, loaded: unknown): void {
    this.differences.push({ ...place, original, loaded });
  }
}

type Keyed = ReadonlyMap<unknown, unknown> | ReadonlySet<unknown>;

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function isEmpty(value: unknown): boolean {
  if (!isObject(value)) return !value;
  return (Reflect.get(value, 'size') ?? Reflect.get(value, 'length') ?? Object.keys(value).length) === 0;
}

function hasMethods(value: object): boolean {
  return Object.getOwnPropertyNames(Object.getPrototypeOf(value)).some((name) => name !== 'constructor');
}

/** A Buffer counts as the Uint8Array that it is. */
function kindOf(value: object): string {
  return Object.prototype.toString.call(value);
}

function bytesOf(value: Date | ArrayBufferView | ArrayBuffer): Uint8Array {
  if (value instanceof Date) return Buffer.from(`${value.getTime()}`);
  return value instanceof ArrayBuffer
    ? new Uint8Array(value)
    : new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}

/** Equal for a key and its loaded copy. An object is known by its primitive fields, since the others may lead through the whole state. */
function likenessOf(key: unknown): unknown {
  if (!isObject(key)) return key;
  const fields = Object.entries(key).filter(([, value]) => !isObject(value) && typeof value !== 'function' && value);
  return `{${fields.map(String).sort().join(' ')}}`;
}
