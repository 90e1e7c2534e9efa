// Probes the node in this container; exits with 0 on success.
//   node health.mjs livez     liveness
//   node health.mjs readyz    readiness
const [path = 'livez'] = process.argv.slice(2);
const { HOLDFAST_HTTP, HOLDFAST_HTTP_CERT } = process.env;

// As with `holdfast start`, an empty variable counts as unset.
const address = HOLDFAST_HTTP || '127.0.0.1:8400';
const scheme = HOLDFAST_HTTP_CERT ? 'https' : 'http';
const { get } = await import(`node:${scheme}`);
// A node that listens on [::] answers on whichever loopback address this container has.
const loopbacks = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];
const anyLoopback = {
  hostname: 'localhost',
  autoSelectFamily: true,
  lookup: (_name, _options, done) => done(null, loopbacks),
};
// The certificate does not cover this local address.
const options = { rejectUnauthorized: false, timeout: 4_000, ...(address.startsWith('[::]:') && anyLoopback) };
const request = get(`${scheme}://${address}/${path}`, options, (response) => {
  response.pipe(process.stdout);
  process.exitCode = response.statusCode === 200 ? 0 : 1;
});
request.on('timeout', () => request.destroy(new Error('no answer within 4 s')));
request.on('error', ({ message, code }) => {
  console.error(`${scheme}://${address}/${path}: ${message || code}`);
  process.exitCode = 1;
});
