/** Imports what its argument names. */
await import(process.argv[2]!);
