import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { type AccessPolicy, admit } from '../src/exchange/admission.ts';
import { failed } from '../src/exchange/http-response.ts';

/** The status that somebody gets who asks for sessions; 200: is let in. */
async function statusFor(
  remoteAddress: string,
  headers: Record<string, string>,
  accessPolicy: Partial<AccessPolicy>,
): Promise<number> {
  const request = { headers, socket: { remoteAddress } } as unknown as IncomingMessage;
  try {
    await admit(request, {
      authenticator: authenticatorOf(Buffer.from('secret')),
      isOwnName: () => true,
      isEncrypted: true,
      ...accessPolicy,
    });
    return 200;
  } catch (error) {
    return failed(error).status;
  }
}

describe('a caller of the HTTP API', () => {
  const right = { authorization: 'Bearer secret' };
  const wrong = { authorization: 'Bearer secrets' };

  it("on the node's host needs no token, but one that it sends must be valid", async () => {
    for (const near of ['127.0.0.1', '127.1.2.3', '::1', '::ffff:127.0.0.1']) {
      assert.equal(await statusFor(near, {}, { isEncrypted: false }), 200);
      assert.equal(await statusFor(near, wrong, { isEncrypted: false }), 401);
      assert.equal(await statusFor(near, wrong, { authenticator: authenticatorOf() }), 200, 'there is no right one');
    }
  });

  it('from elsewhere, or through a proxy, needs the token', async () => {
    assert.equal(await statusFor('10.0.0.7', {}, {}), 401);
    assert.equal(await statusFor('10.0.0.7', wrong, {}), 401);
    assert.equal(await statusFor('10.0.0.7', right, {}), 200);
    for (const name of ['via', 'forwarded', 'x-forwarded-for', 'x-forwarded-proto', 'x-real-ip', 'cf-connecting-ip']) {
      assert.equal(await statusFor('127.0.0.1', { [name]: 'somebody' }, { isEncrypted: false }), 401);
      assert.equal(await statusFor('127.0.0.1', { [name]: 'somebody', ...right }, { isEncrypted: false }), 200);
    }
  });

  it('from elsewhere is told when no token would help', async () => {
    assert.equal(await statusFor('10.0.0.7', right, { isEncrypted: false }), 403);
    assert.equal(await statusFor('10.0.0.7', right, { authenticator: authenticatorOf() }), 403);
  });
});
