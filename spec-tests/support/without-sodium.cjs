// With `node --require`, the addon of sodium-native does not load, as with musl.
const { dlopen } = process;
process.dlopen = (module, file, ...rest) => {
  if (file.includes('sodium-native')) throw new Error(`${file} is for another C library`);
  return dlopen(module, file, ...rest);
};
