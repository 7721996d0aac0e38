/** The names in generated code. One that the language has taken gets an underscore. Two that would be equal are refused. */
import type protobuf from 'protobufjs';
import { HELPER_NAMES } from './proto-helpers.js';
import { ProtoError, type ProtoSource } from './proto-source.js';

const words = (text: string): ReadonlySet<string> => new Set(text.split(/\s+/));

/** No type or no constant can have these names. */
const TYPESCRIPT_WORDS = words(
  `any arguments as await bigint boolean break case catch class const continue debugger default delete do else enum eval export extends
  false finally for function globalThis if implements import in infer instanceof interface intrinsic keyof let never new null number
  object package private protected public readonly return static string super switch symbol this throw true try typeof undefined unique
  unknown var void while with yield`,
);

const C_WORDS = words(
  `alignas alignof auto bool break case char const constexpr continue default do double else enum extern false float for goto if inline
  int long nullptr register restrict return short signed sizeof static static_assert struct switch thread_local true typedef typeof
  typeof_unqual union unsigned void volatile while asm errno linux unix i386 NULL _Alignas _Alignof _Atomic _Bool _Complex _Generic
  _Imaginary _Noreturn _Static_assert _Thread_local`,
);

/** C++ also forbids a member with the name of a type that its structure uses. */
const CPP_WORDS = words(
  `and and_eq bitand bitor catch char8_t char16_t char32_t class co_await co_return co_yield compl concept const_cast consteval constinit
  decltype delete dynamic_cast explicit export friend mutable namespace new noexcept not not_eq operator or or_eq private protected public
  reinterpret_cast requires static_cast template this throw try typeid typename using virtual wchar_t xor xor_eq int32_t int64_t size_t
  uint32_t uint64_t`,
);

export const nameInC = (field: string): string => (C_WORDS.has(field) ? `${field}_` : field);
export const nameInCpp = (field: string): string => (CPP_WORDS.has(field) ? `${field}_` : nameInC(field));

/** One scope of the generated code. */
export class Scope {
  readonly #owners = new Map<string, string>();

  constructor(
    private readonly language: string,
    private readonly fileName: string,
  ) {}

  /** Returns the name. Throws a ProtoError if it has another owner. */
  take(name: string, owner: string): string {
    const first = this.#owners.get(name) ?? owner;
    this.#owners.set(name, owner);
    if (first === owner) return name;
    throw new ProtoError(
      `${this.fileName}: in ${this.language}, ${first} and ${owner} both need the name ${name}; ` +
        'rename one, which changes no encoded message',
    );
  }
}

/** Renames the declarations with which the TypeScript would not compile, or would encode a wrong value. Throws a ProtoError. */
export function renameForTypeScript({ types, enums, service }: ProtoSource, fileName: string): void {
  const scope = new Scope('TypeScript', fileName);
  const reserved = new Set([...TYPESCRIPT_WORDS, ...HELPER_NAMES, 'protobuf', 'Uint8Array']);
  const rename = (one: protobuf.ReflectionObject, within: Scope, isReserved: boolean): void => {
    one.name = within.take(isReserved ? `${one.name}_` : one.name, `"${one.name}"`);
  };
  for (const one of [...types, ...enums]) rename(one, scope, reserved.has(one.name));
  const title = service?.declared.name;
  if (title !== undefined && reserved.has(title))
    throw new ProtoError(`${fileName}: service ${title} has a name that TypeScript reserves; rename it`);
  for (const { fieldsArray } of types) {
    const members = new Scope('TypeScript', fileName);
    // An inherited member would pass for the field's value.
    for (const field of fieldsArray) rename(field, members, field.name in Object.prototype && mayBeAbsent(field));
  }
}

function mayBeAbsent({ repeated, partOf, resolvedType }: protobuf.Field): boolean {
  return !repeated && (partOf !== null || (resolvedType !== null && 'fields' in resolvedType));
}
