import { setFlagsFromString } from 'node:v8';

/** The budget is bytes of bytecode after which V8 looks whether a function is to be compiled. */
const FLAGS = {
  nothing: '--no-turbofan --interrupt-budget=5000',
  eagerly: '--turbofan --interrupt-budget=5000',
  usual: '--turbofan --interrupt-budget=135168',
} as const;

/** What V8's optimizing compiler takes on from now on. Its flags are known to be read each time by V8 11 (Node 20) only. */
export function compile(what: keyof typeof FLAGS): void {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString(FLAGS[what]);
}
