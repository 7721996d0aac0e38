// Nothing runs this file: the build fails if the compiler misses one of its mistakes, or refuses the rest.
import type { Cluster, ServiceClient } from 'chorale';
import { defineService, type Service, type ServiceContext, type ServiceDefinition } from 'chorale/sdk';

/** As Zod, Valibot and ArkType declare their validators. */
interface Schema<Output, Input = Output> {
  readonly '~standard': {
    readonly validate: (value: unknown) => { value: Output };
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}
declare const cluster: Cluster;
declare const text: Schema<string>;
declare const numberWithDefault: Schema<number, number | undefined>;
declare const coerced: Schema<number, unknown>;
declare const length: Schema<number, string>;
declare const pair: Schema<[string, number], [string, number?]>;
declare function helper(context: ServiceContext): void;
const name = 'test';

export const mistakes = [
  // @ts-expect-error -- an async change, beside one that returns any
  defineService({ name, changes: { a: async ({ state }) => state.set('a', 1), b: ({ state }) => state.get('b') } }),
  // @ts-expect-error -- a read that returns a promise
  defineService({ name, reads: { a: () => Promise.resolve(1) } }),
  // @ts-expect-error -- an async timer
  defineService({ name, timers: { a: async ({ state }) => state.get('a') } }),
  // @ts-expect-error -- an async migration
  defineService({ name, version: 2, migrate: async () => undefined }),
  // @ts-expect-error -- a misspelt timer
  defineService({ name, changes: { a: ({ timers }) => timers.start('a', 1, 'nxt') }, timers: { next: () => 1 } }),
  // @ts-expect-error -- the same in a timer
  defineService({ name, timers: { next: ({ timers }) => timers.start('a', 1, 'nxt') } }),
  // @ts-expect-error -- a validator of another type
  defineService({ name, changes: { a: (_, a: string, b: string) => a + b }, validate: { a: [text, length] } }),
  // @ts-expect-error -- the same for the array of arguments
  defineService({ name, reads: { a: (_, a: number, b: number) => a + b }, validate: { a: pair } }),
  // @ts-expect-error -- a misspelt field
  defineService({ name, change: {} }),
];

export const correct = defineService({
  name,
  validate: { hold: [text, numberWithDefault], whole: pair, size: [length], number: [coerced], narrow: [text] },
  changes: {
    hold(context, seat: string, count: number) {
      helper(context);
      context.timers.start(seat, 1, 'release');
      for (const { key, handler } of context.timers.list()) context.timers.start(key, 1, handler);
      return count;
    },
    whole: (_, _text: string, count: number) => count,
    narrow: (_, side: 'left' | 'right') => side,
    anything: (): unknown => 1,
  },
  timers: { release: () => undefined },
  reads: { size: (_, size: number) => size, number: (_, number: number) => number },
});

export function calls(): Promise<number>[] {
  const client = cluster.service(correct);
  // @ts-expect-error -- only the second argument has a default
  void client.hold();
  // @ts-expect-error -- a validator that takes anything does not loosen the client
  void client.number('1');
  return [client.hold('a'), client.hold('a', 2), client.whole('a'), client.size('abc'), client.number(1)];
}

// Generic code that has to compile.
export function register<T>(initial: T, schema: Schema<T>): Promise<T>[] {
  const service = defineService({
    name,
    validate: { set: [schema] },
    changes: { set: ({ state }, value: T) => (state.set('value', value), value) },
    reads: { get: ({ state }): T => state.get<T>('value') ?? initial },
  });
  return [cluster.service(service).set(initial), cluster.service(service).get()];
}

export function extended<More extends Record<string, (context: ServiceContext) => unknown>>(more: More) {
  const own = (_: ServiceContext, value: string) => value;
  return defineService({ name, changes: { ...more, own }, validate: { own: [text] } });
}

export function passed<C, R>(definition: ServiceDefinition<C, R>): [Service<C, R>, ServiceClient<C, R>] {
  return [defineService(definition), cluster.service(defineService<C, R>(definition))];
}

export const start: ServiceContext['timers']['start'] = (key: string, ms: number, handler: string) =>
  void [key, ms, handler];

export function narrowed<Key extends string>(key: Key): Promise<boolean> {
  const service = defineService({
    name,
    changes: { drop: ({ state }, key: Key) => state.delete(key) },
    validate: { drop: [text] },
  });
  return cluster.service(service).drop(key);
}

type Output<S> = S extends Schema<infer Value, unknown> ? Value : never;

export function table<S extends Schema<unknown>>(schema: S, row: Output<S>): Promise<void> {
  const service = defineService({
    name,
    changes: { put: ({ state }, row: Output<S>) => state.set('row', row) },
    validate: { put: [schema] },
  });
  return cluster.service(service).put(row);
}

export const fieldThen = defineService({ name, reads: { rule: () => ({ when: 'a', then: 'b' }) } });

export function optionalInFakes({ state, log }: ServiceContext): void {
  // @ts-expect-error -- these members keep their types
  state.count(1);
  // @ts-expect-error -- the same
  log.trace('a');
}
