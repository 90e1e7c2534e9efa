/** What the pages of this repository name is there: commands with their options, files and headings. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { queries, writes } from '../../packages/protocol/src/operations/table.ts';

const root = new URL('../../', import.meta.url);

function pagesBelow(folder: string, depth: number): string[] {
  return readdirSync(new URL(folder, root), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}${entry.name}`;
    if (entry.isFile()) return path.endsWith('.md') ? [path] : [];
    const isOurs = entry.isDirectory() && !/^(node_modules|dist|coverage|\..*)$/.test(entry.name);
    return isOurs && depth > 0 ? pagesBelow(`${path}/`, depth - 1) : [];
  });
}

const paths = [
  ...pagesBelow('', 2),
  ...pagesBelow('docs/using/frameworks/', 0),
  ...pagesBelow('docs/reference/packages/', 0),
];
const pages = new Map(paths.map((path) => [path, readFileSync(new URL(path, root), 'utf8')]));

/** Command lines of `holdfast` in blocks for a shell and between backticks, without what stands in quotes. */
function commandLines(text: string): string[] {
  const blocks = [...text.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block = '']) => block.replaceAll('\\\n', ' '));
  // In an example with output, a command follows a prompt.
  blocks.push(...[...text.matchAll(/^\w*\$ (.*\n)/gm)].map(([, line = '']) => line));
  // Other names in the formats begin alike.
  const spans = [...text.replaceAll(/^```.*?^```/gms, '').matchAll(/`([^`]+)`/g)]
    .map(([, span = '']) => span)
    .filter((span) => /^npx |\s--/.test(span));
  return [...blocks.join('').split('\n'), ...spans]
    .flatMap((line) => line.replaceAll(/'[^']*'|#.*/g, '').split(/&&|[|;]/))
    .map((line) => /^.*?(?:^|npx )\s*holdfast ([a-z].*)$/.exec(line)?.[1] ?? '')
    .filter((line) => line !== '');
}

/** A page's headings, as they are named in addresses, and its explicit anchors. */
function anchorsOf(text: string): string[] {
  const explicit = [...text.matchAll(/<a id="(.+?)">/g)].map(([, id = '']) => id);
  const headings = [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
  return [...headings, ...explicit];
}

describe('the pages of this repository', () => {
  it('name only commands and options that exist', async () => {
    const helps = new Map<string, Promise<string>>();
    const helpOf = (command: string) => {
      const help = helps.get(command) ?? new FakeIo().run(`${command} --help`).then(({ stdout }) => stdout);
      helps.set(command, help);
      return help;
    };
    for (const [page, text] of pages) {
      for (const line of commandLines(text)) {
        const [command = '', verb = ''] = line.split(/\s+/);
        const path =
          /^(backup|key|policy|quota|token)$/.test(command) && /^[a-z]/.test(verb) ? `${command} ${verb}` : command;
        const help = await helpOf(path);
        assert.match(help, new RegExp(`^Usage: holdfast ${path} `), `${page}: holdfast ${line}`);
        for (const [option] of line.matchAll(/(?<=\s)--[a-z-]+/g)) {
          assert.ok(help.includes(`${option} `), `${page}: ${option} of holdfast ${line}`);
        }
      }
    }
    assert.ok(helps.size >= 20, `pages name most commands, not ${helps.size}`);
  });

  it("give each recovery in a pod a terminal, at which it asks about the survivor's tokens", () => {
    const page = pages.get('docs/operating/kubernetes-maintenance.md') ?? assert.fail();
    for (const line of page.match(/kubectl exec .* recover .*--yes.*/g) ?? assert.fail()) assert.match(line, / -it /);
  });

  it('list every client operation with its code', () => {
    const page = readFileSync(new URL('../../docs/reference/client-protocol.md', import.meta.url), 'utf8');
    const documented = [...page.matchAll(/^\| +(\d+) +\| +`([\w-]+)` /gm)].map(([, code, type]) => `${code} ${type}`);
    const defined = [...writes, ...queries].map(({ code, type }) => `${code} ${type}`);
    assert.deepEqual(documented.sort(), defined.sort());
  });

  it('have every page and heading that a message, a comment or a deployment file names', () => {
    const pattern = 'docs/[a-z/-]+\\.md(#[a-z0-9-]+)?';
    const found = execFileSync(
      'git',
      ['grep', '-ohE', pattern, '--', ':!*.md', ':!e2e/promises', ':!e2e/test/affected-tests.test.ts'],
      {
        cwd: root,
        encoding: 'utf8',
      },
    );
    const named = new Set(found.trimEnd().split('\n'));
    assert.ok(named.has('docs/using/without-a-package.md#repair-a-wrong-policy'));
    const broken = [...named].filter((link) => {
      const [path = '', anchor] = link.split('#');
      const text = pages.get(path);
      return text === undefined || (anchor !== undefined && !anchorsOf(text).includes(anchor));
    });
    assert.deepEqual(broken, []);
  });

  it('link only to files and headings that exist', () => {
    const broken: string[] = [];
    for (const [page, text] of pages) {
      const links = [...text.replaceAll(/^```.*?^```/gms, '').matchAll(/\]\(([^)\s]+)\)/g)].map(
        ([, link = '']) => link,
      );
      for (const link of links.filter((one) => !/^[a-z]+:/.test(one))) {
        const target = new URL(link, new URL(page, root));
        const anchor = target.hash.slice(1);
        target.hash = '';
        const linked = pages.get(target.href.slice(root.href.length));
        const isThere =
          existsSync(target) && (anchor === '' || (linked !== undefined && anchorsOf(linked).includes(anchor)));
        if (!isThere) broken.push(`${page}: ${link}`);
      }
    }
    assert.deepEqual(broken, []);
  });
});
