import protobuf from 'protobufjs';

const NUMBERS = 'double float int32 uint32 sint32 fixed32 sfixed32 int64 uint64 sint64 fixed64 sfixed64 bool Color';
const TYPES = [...NUMBERS.split(' '), 'string', 'bytes', 'Node'];
const LABELS = ['', 'optional', 'repeated', 'unpacked', 'first', 'second'] as const;
/** No field has this number. */
const UNKNOWN = 18_999;

interface Field {
  readonly id: number;
  readonly type: string;
  readonly label: (typeof LABELS)[number] | 'map';
}

/** The same fields twice: the second has unknown ones among them, which protoc would keep. */
type Pair = readonly [known: protobuf.Writer, withUnknown: protobuf.Writer];

/** A .proto file with each type in each form, and encodings of its messages that are valid but not the shortest. */
export class RandomMessages {
  readonly proto: string;
  readonly #fields: Field[];
  #state: number;
  #lastKey = 0;

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1);
    const ids = new Set([2 ** 29 - 1, 2 ** 28, 2 ** 28 - 1]);
    const forms = [
      ...TYPES.flatMap((type) => LABELS.map((label) => ({ type, label }))),
      { type: 'Node', label: 'map' as const },
    ];
    while (ids.size < forms.length) {
      const id = 1 + this.#below(2 ** (3 + this.#below(27)) - 1);
      if (id < UNKNOWN || id > 19_999) ids.add(id);
    }
    const free = [...ids];
    this.#fields = forms.map((form) => ({ ...form, id: free.splice(this.#below(free.length), 1)[0]! }));
    const declared = (...labels: string[]): string =>
      this.#fields
        .filter(({ label }) => labels.includes(label))
        .map(declaration)
        .join('\n');
    this.proto = `syntax = "proto3";
      enum Color { NONE = 0; RED = 1; BELOW = -1; }
      message Everything { repeated Node nodes = 1; }
      message Node {
        ${declared('', 'optional', 'repeated', 'unpacked', 'map')}
        oneof first { ${declared('first')} }
        oneof second { ${declared('second')} }
      }`;
  }

  batch(count: number): { known: Uint8Array; withUnknown: Uint8Array } {
    const pair: Pair = [new protobuf.Writer(), new protobuf.Writer()];
    for (let at = 0; at < count; at++) this.#nested(pair, 1, () => this.#node(pair, 2));
    return { known: pair[0].finish(), withUnknown: pair[1].finish() };
  }

  #below(limit: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * limit);
  }

  #pick<T>(list: readonly T[]): T {
    return list[this.#below(list.length)]!;
  }

  #nested(pair: Pair, id: number, fill: () => void): void {
    for (const writer of pair) writer.uint32(id * 8 + 2).fork();
    fill();
    for (const writer of pair) writer.ldelim();
  }

  /** A few fields are chosen, so that each of them tends to occur several times. */
  #node(pair: Pair, depth: number): void {
    const messages = this.#fields.filter(({ type }) => type === 'Node');
    const chosen = [...Array.from({ length: 6 }, () => this.#pick(this.#fields)), this.#pick(messages)];
    for (let left = this.#below(14); left > 0; left--) {
      const { id, type, label } = this.#pick(chosen);
      if (this.#below(8) === 0)
        pair[1]
          .uint32(UNKNOWN * 8 + 3)
          .uint32(8)
          .uint32(1)
          .uint32(UNKNOWN * 8 + 4);
      if (this.#below(8) === 0) pair[1].uint32(UNKNOWN * 8 + 2).string('new');
      const inner = (): void => void (depth > 0 && this.#node(pair, depth - 1));
      if (label === 'map') {
        // protoc sorts a map by its keys.
        const key = ++this.#lastKey;
        this.#nested(pair, id, () => {
          for (const writer of pair) writer.uint32(8).uint32(key);
          this.#nested(pair, 2, inner);
        });
      } else if (type === 'Node') this.#nested(pair, id, inner);
      else if (isNumber(type) && (label === 'repeated' || label === 'unpacked') && this.#below(2) === 0)
        this.#nested(pair, id, () => Array.from({ length: this.#below(4) }, () => this.#scalar(pair, type)));
      else {
        for (const writer of pair) writer.uint32(id * 8 + protobuf.types.basic[methodOf(type)]);
        this.#scalar(pair, type);
      }
    }
  }

  #scalar(pair: Pair, type: string): void {
    const value = this.#pick(this.#valuesOf(type));
    for (const writer of pair) writer[methodOf(type)](value as never);
  }

  #valuesOf(type: string): readonly unknown[] {
    const any = this.#below(2 ** 31);
    if (type === 'bool') return [true, false];
    if (type === 'string') return ['', 'a', '\uFEFFé€😀\0', 'x'.repeat(200)];
    if (type === 'bytes') return [new Uint8Array(0), Uint8Array.of(0, 255, any)];
    if (type === 'float' || type === 'double') return [0, -0, 1.5, -any / 7, Infinity, NaN];
    if (type.endsWith('fixed64')) return [0, any, { low: any, high: -1 }, { low: -1, high: 2 ** 31 - 1 }];
    // TypeScript has a number for the other 64-bit integers.
    const largest = type.endsWith('64') ? Number.MAX_SAFE_INTEGER : 2 ** 31 - 1;
    return /^(u|fixed)/.test(type) ? [0, 1, any, largest, 2 ** 32 - 1] : [0, 1, -1, any, -any, largest, -largest];
  }
}

function isNumber(type: string): boolean {
  return NUMBERS.split(' ').includes(type);
}

function methodOf(type: string): keyof typeof protobuf.types.basic {
  return (type === 'Color' ? 'int32' : type) as keyof typeof protobuf.types.basic;
}

function declaration({ id, type, label }: Field): string {
  if (label === 'map') return `map<uint32, ${type}> f${id} = ${id};`;
  if (label === 'unpacked') return `repeated ${type} f${id} = ${id}${isNumber(type) ? ' [packed = false]' : ''};`;
  return `${label === 'first' || label === 'second' ? '' : label} ${type} f${id} = ${id};`;
}
