// With `node --require`, the addon of sodium-native does not load, as with a glibc before 2.33.
const { dlopen } = process;
process.dlopen = (module, file, ...rest) => {
  if (file.includes('sodium-native')) throw new Error(`${file} is for another C library`);
  return dlopen(module, file, ...rest);
};
