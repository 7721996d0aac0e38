// Warns if the Node.js that runs this is no long-term release, or gets no security updates any more.
const major = Number(process.versions.node.split('.')[0]);
// Support ends with April. There is one major version a year.
const lastYear = 2003 + major;

function problem() {
  if (process.release.lts === undefined) return 'is not an LTS release';
  return Date.now() >= Date.UTC(lastYear, 4) ? `has been unsupported since April ${lastYear}` : undefined;
}

if (problem() !== undefined) {
  console.error(
    `Warning: the package will contain Node.js ${process.version}, which ${problem()}. ` +
      'Set NODE_RUNTIME to bin/node of the current LTS release from nodejs.org.',
  );
}
