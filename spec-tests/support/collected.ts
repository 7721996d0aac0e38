import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;
setFlagsFromString('--no-expose-gc');

/** The optimizing compiler holds on to objects while it works. */
const ATTEMPTS = 5;

/** Objects that have to be garbage collected. */
export class Garbage {
  private expected: { readonly name: string; readonly object: WeakRef<object> }[] = [];

  add(name: string, object: object): void {
    this.expected.push({ name, object: new WeakRef(object) });
  }

  /** The names of those that are still in memory after a collection. */
  async survivors(): Promise<string[]> {
    for (let attempt = 0; attempt < ATTEMPTS && this.expected.length > 0; attempt++) {
      // A WeakRef keeps its object until the end of the turn in which it was used.
      await setImmediate();
      collect();
      this.expected = this.expected.filter(({ object }) => object.deref() !== undefined);
    }
    return this.expected.map(({ name }) => name);
  }
}
