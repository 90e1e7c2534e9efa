// Preloaded into a node to hide /etc/resolv.conf from it, so that it resolves every name with `dns.lookup`.
const fs = require('node:fs');

const { readFileSync } = fs;
fs.readFileSync = (path, ...rest) => readFileSync(path === '/etc/resolv.conf' ? '' : path, ...rest);
require('node:module').syncBuiltinESMExports();
