// Loads glibc through the node's own copy of Koffi, for the scripts that a soak test preloads.
const { createRequire } = require('node:module');
const { join } = require('node:path');

exports.loadLibc = () => {
  const koffi = createRequire(join(__dirname, '../../../packages/node/package.json'))(
    `@koromix/koffi-linux-${process.arch}`,
  );
  return { koffi, libc: koffi.load('libc.so.6') };
};
