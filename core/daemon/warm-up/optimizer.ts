import { setFlagsFromString } from 'node:v8';

/** The interrupt budget is the amount of executed bytecode after which V8 considers optimizing a function. */
const FLAGS = {
  off: '--no-turbofan --interrupt-budget=5000',
  eager: '--turbofan --interrupt-budget=5000',
  default: '--turbofan --interrupt-budget=135168',
} as const;

/** Sets the mode of V8's optimizing compiler. Only V8 11 (Node.js 20) is known to honor these flags at run time. */
export function setOptimizer(what: keyof typeof FLAGS): void {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString(FLAGS[what]);
}
