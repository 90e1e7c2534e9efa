/** Which tests `npm run test:changed` selects. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const { affectedTests, changedFiles } = await import(join(root, 'scripts/test-affected.mjs'));

describe('the tests that a change can affect', () => {
  const clone = useTemporaryDirectory('suite');
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=Ann', '-c', 'user.email=ann@example.com', ...words], {
      cwd: clone,
      stdio: 'pipe',
    });
  const files = {
    'packages/base/package.json': '{ "name": "@holdfast/base" }',
    'packages/base/src/index.ts': "export * from './time.ts'; const hint = 'docs/guide.md';",
    'packages/base/src/time.ts': '',
    'packages/base/test/base.test.ts': "import '../src/index.ts';",
    'packages/base/test/fixtures/old.bin': '',
    'packages/cli/bin/holdfast.js': "import '../dist/bundle/main.js';",
    'packages/cli/src/main.ts': "import { now } from '@holdfast/base';",
    'e2e/src/command.ts': "join(root, 'packages/cli/bin/holdfast.js')",
    'e2e/test/command.test.ts': "import '../src/command.ts';",
    // biome-ignore lint/suspicious/noTemplateCurlyInString: it is a file's text
    'e2e/test/page.test.ts': 'read(`docs/${name}.md`)',
    'e2e/test/links.test.ts': "readdirSync(new URL('../..', import.meta.url))",
    'docs/guide.md': '',
    'test-kit/src/mocha-setup.ts': "import './checks.ts';",
    'test-kit/src/checks.ts': '',
  };
  const tests = Object.keys(files).filter((file) => file.endsWith('.test.ts'));
  const namesFor = (...changed: string[]): string =>
    affectedTests(clone, tests, changed)
      .map((test: string) => /(\w+)\.test/.exec(test)?.[1])
      .join(' ');

  before(async () => {
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(clone, path)), { recursive: true });
      await writeFile(join(clone, path), text);
    }
    git('init', '--initial-branch=main');
    git('add', '.');
    git('commit', '--message=first');
  });

  it('are none without a change', () => assert.equal(namesFor(), ''));

  it('follow imports, also through other packages and the built command', () => {
    assert.equal(namesFor('packages/base/src/time.ts'), 'base command links');
    assert.equal(namesFor('packages/cli/src/main.ts'), 'command links');
    assert.equal(namesFor('packages/base/test/base.test.ts'), 'base links');
  });

  it("follow paths in strings, also computed ones, but not a message's pointer to the manual", () => {
    assert.equal(namesFor('docs/guide.md'), 'page links');
    assert.equal(namesFor('docs/deleted.md'), 'page links');
  });

  it("include a package's tests if one of its fixtures changes", () => {
    assert.equal(namesFor('packages/base/test/fixtures/old.bin'), 'base links');
  });

  it('are all if what installs, builds or runs them changes', () => {
    for (const file of ['pnpm-lock.yaml', 'scripts/setup.mjs', 'packages/base/package.json', 'test-kit/src/checks.ts'])
      assert.equal(namesFor(file), 'base command page links', file);
  });

  it("start from the branch's own changes, whether committed, renamed, unstaged or untracked", async () => {
    git('branch', 'topic');
    git('rm', 'docs/guide.md');
    git('commit', '--message=only on main');
    git('switch', 'topic');
    git('mv', 'e2e/src/command.ts', 'e2e/src/program.ts');
    git('commit', '--message=rename');
    await rm(join(clone, 'packages/base/src/time.ts'));
    await writeFile(join(clone, 'new.md'), '');
    const changed = ['e2e/src/command.ts', 'e2e/src/program.ts', 'new.md', 'packages/base/src/time.ts'];
    assert.deepEqual(changedFiles(clone, 'main').sort(), changed);
  });

  it('in this repository, include those that start the command, simulate or read the file', () => {
    const [processes, simulation, quorum, helm, rails] = [
      'e2e/test/cluster.test.ts',
      'packages/simulation/test/default-seeds.test.ts',
      'packages/raft/test/quorum.test.ts',
      'e2e/test/helm.test.ts',
      'e2e/test/logins/rails.test.ts',
    ];
    const affectedBy = (file: string) => affectedTests(root, [processes, simulation, quorum, helm, rails], [file]);
    assert.deepEqual(affectedBy('packages/storage/src/index.ts'), [processes, simulation, helm, rails]);
    assert.ok(affectedBy('deploy/helm/holdfast/values.yaml').includes(helm));
    assert.deepEqual(affectedBy('integrations/rails/lib/holdfast/logins/server.rb'), [rails]);
  });
});
