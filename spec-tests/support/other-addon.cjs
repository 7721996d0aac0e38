/**
 * Loaded with `--require`: replaces this checkout's native addon by the one named in CHORALE_TEST_ADDON, for example a sanitizer
 * build. The default build is not modified.
 */
const OWN = __dirname.replace(/spec-tests\/support$/, 'native/build/Release/chorale.node');
const { dlopen } = process;
process.dlopen = (module, file, ...flags) =>
  dlopen.call(process, module, file === OWN ? process.env.CHORALE_TEST_ADDON : file, ...flags);
