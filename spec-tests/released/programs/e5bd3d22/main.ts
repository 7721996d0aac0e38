// One program for each behaviour that 0.6.0 changed or removed. All of them pass with the package of this commit.
for (const program of ['host', 'module', 'definitions', 'threads', 'development', 'order'])
  await import(`./${program}.js`);
