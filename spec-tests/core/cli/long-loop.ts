/** Prints whether TurboFan has compiled a loop that got long values only after Maglev had compiled its caller. */
import { runInThisContext } from 'node:vm';
import { setV8Flags } from '../../../core/daemon/process/v8-flags.js';

setV8Flags();

function sumOf(bytes: Uint8Array): number {
  let sum = 0;
  for (let at = 0; at < bytes.length; at++) sum = (sum + bytes[at]!) | 0;
  return sum;
}

const caller = (bytes: Uint8Array): number => sumOf(bytes);
const native = (name: string, subject: unknown): unknown =>
  (runInThisContext(`(subject) => %${name}(subject)`) as (subject: unknown) => unknown)(subject);

const [short, long] = [new Uint8Array(2), new Uint8Array(1_000_000)];
native('PrepareFunctionForOptimization', caller);
for (let call = 0; call < 50; call++) caller(short);
native('OptimizeMaglevOnNextCall', caller);
for (let call = 0; call < 10; call++) caller(long);
console.log(native('ActiveTierIsTurbofan', sumOf));
