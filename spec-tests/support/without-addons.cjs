// With `node --require`, a process and its threads have another platform's name, no addon, and neither /proc nor /dev/shm.
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const { Server } = require('node:net');

Object.defineProperty(process, 'platform', { value: process.env.FAKE_PLATFORM ?? 'darwin' });
process.dlopen = (_module, file) => {
  throw new Error(`${file} is for another system`);
};

const hide = (path) => (/^\/(proc|sys|dev\/shm)(\/|$)/.test(String(path)) ? `/missing${path}` : path);
for (const name of ['existsSync', 'open', 'openSync', 'readFileSync', 'readdirSync', 'statSync']) {
  const original = fs[name];
  fs[name] = (path, ...rest) => original(hide(path), ...rest);
}
syncBuiltinESMExports();

const { listen } = Server.prototype;
Server.prototype.listen = function (address, ...rest) {
  const path = String(address?.path ?? address);
  if (path.startsWith('\0') || path.length > 103) throw new Error(`macOS cannot listen on ${JSON.stringify(path)}`);
  return listen.call(this, address, ...rest);
};
