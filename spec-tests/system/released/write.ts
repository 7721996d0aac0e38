// Prints what a release offers, to be kept: npx tsx spec-tests/system/released/write.ts > spec-tests/system/released/VERSION.json
import { readReport } from './report.js';

const report = await readReport(true);
const told = new Set<string>();
/** Several paths lead to one type: its parts stand at the first. */
const text = JSON.stringify(
  report,
  (name, value: unknown) => {
    const isShape = typeof value === 'object' && value !== null && /^[A-Za-z]\w*$/.test(name) && !(name in report);
    const whole = isShape && `${name} ${JSON.stringify(value)}`;
    if (whole === false) return value;
    if (told.has(whole)) return {};
    told.add(whole);
    return value;
  },
  2,
);
console.log(text);
