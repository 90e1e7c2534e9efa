/** Plays the files in `transcripts` against one language's core. Their README has the format. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { Tap } from '../../src/logins/tap.ts';
import { Application, type Stage } from '../../src/logins/transcripts/application.ts';
import type { Driver } from '../../src/logins/transcripts/driver.ts';
import { inClone } from '../../src/logins/workspace.ts';

const folder = inClone('e2e/test/logins/transcripts');
const transcriptFiles = readdirSync(folder).filter((file) => file.endsWith('.txt'));

/** Resolves to the transcript with the output of this run, and to a description of each difference. */
async function play(stage: Stage, transcript: string): Promise<{ played: string; differences: string[] }> {
  const differences: string[] = [];
  let [played, lineNumber] = ['', 1];
  let application: Application | undefined;
  // Each part is a line with the indented lines that follow it.
  for (const part of transcript.split(/(?<=\n)(?! )/)) {
    const [line = ''] = part.split('\n');
    const [name = '', ...words] = line.split(' ');
    let output: string[] = [];
    if (name === 'application') application = await Application.start(stage, words);
    else if (name !== '' && name !== '#')
      output = await (application ?? assert.fail('the first event must be "application"')).play([name, ...words]);
    const actual = `${[line, ...output].join('\n  ')}\n`;
    if (actual !== part)
      differences.push(`Line ${lineNumber} expects:\n${part}but got:\n${actual}${application?.message}`);
    played += actual;
    lineNumber += part.split('\n').length - 1;
  }
  return { played, differences };
}

/** @param startDriver resolves to a reason if this machine cannot run the language */
export function testTranscripts(language: string, startDriver: () => Promise<Driver | string>): void {
  describe(`the transcripts in ${language}`, () => {
    const server = useRedisNode();
    const redis = server.connect();
    const tap = new Tap();
    let stage: Stage | undefined;

    before(async function () {
      const driver = await startDriver();
      if (typeof driver === 'string') return skip(this, driver);
      stage = { driver, tap, redis, url: `redis://${await tap.listen(server.host, server.port)}` };
    });
    after(async () => {
      await stage?.driver[Symbol.asyncDispose]();
      tap[Symbol.dispose]();
    });

    for (const file of transcriptFiles) {
      it(file, async () => {
        const path = join(folder, file);
        const { played, differences } = await play(stage as Stage, await readFile(path, 'utf8'));
        if (process.env.HOLDFAST_REWRITE === '1') await writeFile(path, played);
        else if (differences.length > 0) assert.fail(differences.join('\n'));
      });
    }
  });
}
