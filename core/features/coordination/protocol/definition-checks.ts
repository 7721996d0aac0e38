// The compile-time checks of a definition, and the types derived from it. A type that it cannot judge, such as `any` or a type parameter, passes the checks.
import type { StandardSchema } from './definition.js';

/**
 * `unknown` for a correct definition, and otherwise a type that it lacks. The parameters are inferred from the fields once more, because
 * no conditional type is ever decided for a table whose own type is a type parameter.
 *
 * @internal
 */
export type Checked<Changes, Reads, Timers, Migrate, Validators, Id> = {
  readonly id?: Id;
  readonly changes?: Members<Changes>;
  readonly reads?: Members<Reads>;
  readonly timers?: Members<Timers>;
  /** The empty tuple makes the compiler infer each list as a tuple. */
  readonly validate?: Members<Validators> &
    Readonly<Record<string, StandardSchema | readonly StandardSchema[] | readonly []>>;
  readonly migrate?: Migrate;
} & NoInfer<
  UnlessId<
    Id,
    Refuse<
      'a handler must be synchronous',
      Asynchronous<Changes> | Asynchronous<Reads> | Asynchronous<Timers> | Asynchronous<{ migrate: Migrate }>
    > &
      Refuse<"a validator's output must fit the handler's parameter", Unfit<Validators, Changes & Reads>>,
    unknown
  >
>;

/** @internal The manual exempts a definition with an `id` from these checks. */
export type UnlessId<Id, Check, Exempt> = unknown extends Id ? Check : Exempt;

/**
 * Members that an object may lack, but that a reader need not test for. Users' tests have fakes without them, and their helper
 * functions use them, under the same type names.
 *
 * A mapped type that inherits a `?` adds no `undefined` to a member that mentions `void`, and this intersection has no values.
 *
 * @internal
 */
export type OptionalInFakes<Members> = {
  // eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- see above
  [Name in keyof Partial<Members>]: Members[Name] | (void & { kind: 0 } & { kind: 1 });
};

/**
 * The names whose result includes `true`. The compiler defers a result that depends on a type parameter, but decides this comparison
 * of objects with a wildcard in the parameter's place.
 */
type NamesWithTrue<Results> = {
  [Name in keyof Results]: { result: true } extends { result: Results[Name] } ? Name : never;
}[keyof Results];

/** Infers the known members of a table. It is always `unknown`, so that the handlers keep the types of their contexts. */
type Members<Table> = Table extends unknown ? unknown : Readonly<Table>;

type Refuse<Rule extends string, Names> = [Names] extends [never] ? unknown : Record<Rule, Names>;

/** Every result matches the union, so this is decided for a generic one too. Only a result with `then` gives `Then` a type. */
type Asynchronous<Table> = {
  [Name in keyof Table]-?: Table[Name] extends (
    ...args: never
  ) => { then: infer Then } | NonNullable<unknown> | null | undefined
    ? unknown extends Then
      ? never
      : [Then] extends [(...args: never) => unknown]
        ? Name
        : never
    : never;
}[keyof Table];

type Unfit<Validators, Handlers> = NamesWithTrue<{
  [Name in keyof Validators & keyof Handlers]: Handlers[Name] extends (context: never, ...args: infer Args) => unknown
    ? Misfits<Validators[Name], Args>
    : false;
}>;

/** In an array that is no tuple, the place of each validator is unknown. */
type Misfits<Given, Args> = { given: Given } extends { given: StandardSchema }
  ? Differs<Given, Args>
  : { [At in keyof Given & keyof Args & `${number}`]: Differs<Given[At], Args[At]> }[keyof Given &
      keyof Args &
      `${number}`];

/** Methods compare their parameters in both directions: a handler may declare more than its validator proves, as it may without one. */
type Differs<Schema, Parameter> = { take(value: TypeOf<Schema, 'output'>): void } extends {
  take(value: Parameter): void;
}
  ? false
  : true;

type TypeOf<Schema, Side extends 'input' | 'output'> = Schema extends {
  readonly '~standard': { readonly types?: infer Types };
}
  ? NonNullable<Types> extends infer Known
    ? Side extends keyof Known
      ? Known[Side]
      : unknown
    : unknown
  : unknown;

/**
 * The handlers as a client calls them: it may also pass the input of their validators, and leave out an argument with a default.
 *
 * @internal
 */
export type WithInputs<Table, Known, Validators> = [keyof Known & keyof Validators] extends [never]
  ? Table
  : string extends keyof Validators
    ? Table
    : Omit<Table, keyof Validators> & {
        [Name in keyof Known as Name & keyof Validators]: Widened<Known[Name], Validators[Name & keyof Validators]>;
      };

type Widened<Handler, Given> = Handler extends (context: infer Context, ...args: infer Args) => infer Result
  ? (context: Context, ...args: Args | Extract<Inputs<Given, Args>, unknown[]>) => Result
  : Handler;

type Inputs<Given, Args> = Given extends readonly unknown[]
  ? WithoutDefaults<{ [At in keyof Args]: At extends keyof Given ? InputOf<Given[At], Args[At]> : Args[At] }>
  : InputOf<Given, Args>;

/** A validator that takes anything leaves the handler's type in force. */
type InputOf<Schema, Parameter> = unknown extends TypeOf<Schema, 'input'> ? Parameter : TypeOf<Schema, 'input'>;

/** Each last argument that may be undefined may also be missing. */
type WithoutDefaults<Args> = Args extends [...infer First, infer Last]
  ? Args | (unknown extends Last ? never : undefined extends Last ? WithoutDefaults<First> : never)
  : Args;
