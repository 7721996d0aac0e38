import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** Locates a file of the checkout that the build does not copy to `dist`, from where this module may run. */
export function inCheckout(path: string): string {
  const places = ['../', '../../'].map((up) => fileURLToPath(new URL(`${up}${path}`, import.meta.url)));
  const found = places.find((place) => existsSync(place));
  if (found === undefined) throw new Error(`${path} is missing: run this in a checkout`);
  return found;
}
