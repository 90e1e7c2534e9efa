import { createHash } from 'node:crypto';
import type { Principal } from '@holdfast/frontend';
import { script, style } from '#page';
import type { HttpResponse } from '../exchange/http-response.ts';
import type { Route } from '../exchange/route.ts';

/**
 * Script and style are inlined, so that a load balancer cannot mix assets from nodes of different versions. The page
 * names the caller's rights, so that its script sends no request that would be refused and audited.
 */
function htmlFor(principal?: Principal): string {
  const rights = principal ? ` data-role="${principal.role}"${principal.scope ? ' data-scoped' : ''}` : '';
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Holdfast</title>
<link rel="icon" href="data:,">
<style>${style}</style>
</head>
<body${rights}>
<div id="page"></div>
<div id="hint" role="tooltip" hidden></div>
<div id="notice" role="status"></div>
<noscript>The dashboard requires JavaScript. Alternatively, run "holdfast status".</noscript>
<script>${script}</script>
</body>
</html>
`;
}

/** The Content Security Policy: run only this script, connect only to this node, and never parse strings as markup. */
const POLICY = [
  "default-src 'none'",
  `script-src '${hashOf(script)}'`,
  `style-src '${hashOf(style)}'`,
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

const headers = {
  'content-type': 'text/html; charset=utf-8',
  'content-security-policy': POLICY,
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
};

/**
 * The dashboard page. It requires authentication like the API, which makes the browser prompt for a token. The page holds
 * no data, so a node that is starting or has no quorum serves it unverified. It then explains why its requests fail.
 */
export const dashboard: Route = {
  method: 'GET',
  path: '/',
  access: 'members',
  unverifiedResponse: { status: 503, headers: { ...headers, 'retry-after': '1' }, body: htmlFor() },
  promptsForLogin: true,
  handle: ({ requester }): HttpResponse => ({ status: 200, headers, body: htmlFor(requester.principal) }),
};

function hashOf(source: string): string {
  return `sha256-${createHash('sha256').update(source).digest('base64')}`;
}
