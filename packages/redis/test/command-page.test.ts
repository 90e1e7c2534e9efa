// Tier: short
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { commandPageUrl, generateCommand, renderCommandPage } from './command-page.ts';

describe('the Redis command reference', () => {
  it('matches the command table', () => {
    assert.equal(readFileSync(commandPageUrl, 'utf8'), renderCommandPage(), `it is outdated; run ${generateCommand}`);
  });
});
