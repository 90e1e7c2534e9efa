// Tier: short
import assert from 'node:assert/strict';
import {
  type Command,
  checkCommand,
  decodeCommandBody,
  encodeCommandBody,
  operationCodes,
  saveCommand,
  storeCommand,
} from '../src/index.ts';

function writesWith(prefix: string | undefined): Command[] {
  const labels = { user: 'ann', tags: ['x'], userLimit: { sessions: 2, whenFull: 'drop-oldest', prefix } } as const;
  const store = storeCommand('café:1', Uint8Array.of(1), labels);
  return [store, saveCommand('café:1', 1, {}, { labels }), { type: 'txn', guards: [], thenDo: [], elseDo: [store] }];
}

describe('the prefix of a per-user limit', () => {
  it('survives encoding, and a truncated body is refused', () => {
    for (const command of writesWith('café:')) {
      checkCommand(command);
      const [code, body] = [operationCodes[command.type], Uint8Array.from(encodeCommandBody(command))];
      assert.deepEqual(structuredClone(decodeCommandBody(code, body)), command);
      for (let length = 0; length < body.length - 1; length++)
        assert.throws(() => decodeCommandBody(code, body.slice(0, length)), { code: 'VALIDATION' });
    }
  });

  it('is not sent if it is empty', () => {
    assert.deepEqual(writesWith('').map(encodeCommandBody), writesWith(undefined).map(encodeCommandBody));
  });

  it('must be text that the ID starts with', () => {
    for (const command of ['shop:', 7, null].flatMap((prefix) => writesWith(prefix as string)))
      assert.throws(() => checkCommand(command), { code: 'VALIDATION', message: /prefix/ });
  });
});
