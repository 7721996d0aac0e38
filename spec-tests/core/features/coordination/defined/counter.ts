import { defineService, type ServiceReadContext } from 'chorale/sdk';

/** A counter in two versions, neither of which can read the other's state. */
export function counter(version: 1 | 2) {
  const count = ({ state }: ServiceReadContext): number =>
    version === 1 ? (state.get('count') ?? 0) : state.get('count').value;
  return defineService({
    name: 'counter',
    id: 55,
    version,
    migrate: ({ state }) => state.set('count', { value: state.get('count') ?? 0 }),
    changes: {
      add(context, padding: string = '', fails: boolean = false) {
        const value = count(context) + 1;
        context.state.set('count', version === 1 ? value : { value });
        context.state.set('padding', padding);
        context.timers.start(`${value}`, 50 * context.random(), 'fire');
        if (fails) throw new RangeError('as asked');
        return { value, version, length: padding.length };
      },
      ...((version === 2 && { added: count }) as { added: typeof count }),
    },
    timers: { fire: ({ state }) => state.set('fired', (state.get('fired') ?? 0) + 1) },
    reads: { count, fired: ({ state }): number => state.get('fired') ?? 0 },
  });
}

export default counter(1);
