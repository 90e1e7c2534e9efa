// Module hooks that load mutated code in place of source files.

/** @type {Record<string, string>} */
let codeByUrl;

/** @type {import('node:module').InitializeHook} */
export function initialize(data) {
  codeByUrl = data;
}

/** @type {import('node:module').LoadHook} */
export function load(url, context, nextLoad) {
  const source = codeByUrl[url];
  return source === undefined ? nextLoad(url, context) : { format: 'module', source, shortCircuit: true };
}
