import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { readRecord } from '../src/promises/records.ts';
import { flagsPage } from '../src/references/flags.ts';
import { metricsPage } from '../src/references/metrics.ts';

const read = (page: string): string => readFileSync(new URL(`../../docs/reference/${page}`, import.meta.url), 'utf8');

function sectionOf(text: string, heading: string): string {
  return text.split(/^## /m).find((section) => section.startsWith(`${heading}\n`)) ?? assert.fail(`no ${heading}`);
}

function promised(pattern: RegExp): RegExpExecArray[] {
  const matches = [...readRecord().lines.join('\n').matchAll(pattern)];
  assert.ok(matches.length >= 90, `only ${matches.length} promises match ${pattern}`);
  return matches;
}

describe('the generated references', () => {
  it('are current', async () => {
    assert.equal(read('flags.md'), await flagsPage(), 'run: npm run references');
    assert.equal(read('metrics.md'), metricsPage(), 'run: npm run references');
  });

  it('give one default for a flag, and keep indented help text as a code block', () => {
    assert.doesNotMatch(read('flags.md'), /\(default.*\(default/);
    assert.match(sectionOf(read('flags.md'), 'txn'), /```text\n\{"guards".*\n\nguards: /);
  });

  it('list every promised flag under its command', () => {
    const page = read('flags.md');
    for (const [line, command = '', flag] of promised(/^flag (.+?) (-\S+)/gm)) {
      if (flag === '--version') continue;
      const own = sectionOf(page, command);
      const groups = Array.from(own.matchAll(/\[([\w ]+)\]\(#/g), ([, heading = '']) => sectionOf(page, heading));
      const common = sectionOf(page, 'Common flags');
      if (!common.includes(`\`${command}\``)) groups.push(common);
      const section = [own, ...groups].join('');
      assert.match(section, new RegExp(`\`(-\\w, )?${flag}[\`, ]`), line);
    }
  });

  it('describe each shared flag exactly once', () => {
    const page = read('flags.md');
    const described = Array.from(sectionOf(page, 'Shared flags').matchAll(/^- `(--[\w-]+)/gm), ([, flag]) => flag);
    const linked = new Set(Array.from(page.matchAll(/\[`(--[\w-]+)`\]\(#shared-flags\)/g), ([, flag]) => flag));
    assert.deepEqual(described.sort(), [...linked].sort());
  });

  it('list every promised metric with its type, under the process that serves it', () => {
    const page = read('metrics.md');
    for (const [line, server, name, type] of promised(/^metric (\w+) (\w+) (\w+)$/gm)) {
      const text = sectionOf(page, server === 'node' ? 'Nodes' : 'Proxies') + sectionOf(page, 'Nodes and proxies');
      const item = new RegExp(`^- \`${name}\`(?: \\((\\w+))?`, 'm').exec(text) ?? assert.fail(line);
      assert.equal(item[1] ?? 'gauge', type, line);
    }
  });
});
