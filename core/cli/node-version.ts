// The entry of a command imports this first, and all else by `import()`: an older Node.js may fail to parse or link the other modules.
const OLDEST = 26;

if (parseInt(process.versions.node) < OLDEST) {
  const found = `${process.execPath} is version ${process.versions.node}`;
  const text = `Chorale needs Node.js ${OLDEST} or newer, and ${found}. Install it from https://nodejs.org.\n`;
  await new Promise(() => process.stderr.write(text, () => process.exit(1)));
}
