/** Adapts the errors that a person sees in a browser, which are otherwise written for programs. */
import type { IncomingMessage } from 'node:http';
import { errorDocument, failed, type HttpResponse } from '../exchange/http-response.ts';

const LOG_IN = 'Reload this page, and log in with any user name, and a valid Holdfast token as the password.';

/** Undefined unless the request is for the dashboard's page, or comes from it. */
export function browserError({ url = '', headers }: IncomingMessage, error: unknown): HttpResponse | undefined {
  const response = failed(error);
  const needsLogin = response.status === 401;
  // The script reports a refused token itself. The browser's prompt would hold its request, which would then time out.
  if (needsLogin && headers['holdfast-tool'] === 'dashboard' && headers.authorization !== undefined)
    return { ...response, headers: { ...response.headers, 'www-authenticate': 'Bearer' } };
  if (url.split('?', 1)[0] !== '/' || !headers.accept?.includes('text/html')) return undefined;
  const { message, hint } = errorDocument(error).error;
  const body = needsLogin
    ? page('Log in to Holdfast', LOG_IN)
    : page(
        'Holdfast cannot show the dashboard',
        `Cause: ${message}.`,
        ...(hint === '' ? [] : [`To fix this, ${hint}.`]),
      );
  const type = { 'content-type': 'text/html; charset=utf-8', 'content-security-policy': "default-src 'none'" };
  return { ...response, headers: { ...response.headers, ...type }, body };
}

function page(title: string, ...paragraphs: readonly string[]): string {
  const escaped = paragraphs.map((text) => text.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`));
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<h1>${title}</h1>
${escaped.map((text) => `<p>${text}</p>`).join('\n')}
`;
}
