/** The package `holdfast`, as it is made from this clone. `npm run prove -- adoption` installs it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const execute = promisify(execFile);
const root = fileURLToPath(new URL('../../', import.meta.url));
/** Within the clone, where `holdfast` is found. */
const project = join(root, 'e2e', 'dist', 'project');
const { npm_config_user_agent: _, ...env } = process.env;

interface Target {
  readonly types: string;
  readonly default: string;
}
interface Manifest {
  readonly bin: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | { readonly import: Target; readonly default: Target }>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
}

/** That the types are sound in themselves, `npm run prove -- adoption` shows: it takes longer. */
async function compile(compiler: string, flags: readonly string[]): Promise<void> {
  const words = [
    '--ignoreConfig',
    '--noEmit',
    '--skipLibCheck',
    '--strict',
    '--target',
    'es2022',
    '--types',
    'node',
    ...flags,
    'program.ts',
  ];
  await execute(join(root, 'node_modules', '.bin', compiler), words, { cwd: project }).catch(({ stdout }) =>
    assert.fail(`${compiler} ${flags.join(' ')}: ${stdout}`),
  );
}

describe('the package of a clone', () => {
  let manifest: Manifest;
  let modules: string[];
  let packed: string[];
  before(async () => {
    await execute(process.execPath, [join(root, 'scripts', 'packing', 'prepare.mjs')], { env });
    manifest = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
    modules = Object.entries(manifest.exports)
      .filter(([, target]) => typeof target === 'object')
      .map(([path]) => path.replace('.', 'holdfast'));
    await mkdir(project, { recursive: true });
    const { stdout } = await execute('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root, env });
    packed = JSON.parse(stdout)[0].files.map(({ path }: { path: string }) => `./${path}`);
  });
  after(() => rm(project, { recursive: true, force: true }));

  it('holds the command, every module and its types, the manual and the deployment files, and no sources', () => {
    const targets = Object.values(manifest.exports).flatMap((target) =>
      typeof target === 'string' ? [target] : [target.import, target.default].flatMap((one) => Object.values(one)),
    );
    const samples = [
      './deploy/haproxy.cfg',
      './deploy/helm/holdfast/templates/_helpers.tpl',
      './examples/express-cart/src/main.js',
    ];
    const wanted = ['./README.md', './LICENSE', ...samples, ...Object.values(manifest.bin), ...targets];
    assert.deepEqual(
      wanted.filter((path) => !packed.includes(path)),
      [],
    );
    const built = /^\.\/(dist\/(command|cjs|esm|module|prebuilds|THIRD-PARTY-LICENSES\.txt)|LICENSE|package\.json)/;
    const manual = /^\.\/(docs|deploy|examples\/[\w-]+\/src)\/|\.(md|png)$/;
    assert.deepEqual(
      packed.filter((path) => !built.test(path) && !manual.test(path)),
      [],
    );
  });

  it('gives the terms of every bundled package, and credits the code inside the binaries', async () => {
    const notices = await readFile(join(root, 'dist', 'THIRD-PARTY-LICENSES.txt'), 'utf8');
    const sections = notices.split(/^-{80}$/m).map((section) => section.trim().replaceAll(/\s+/g, ' '));
    const terms = /Permission is hereby granted, free of charge|Redistribution and use in|END OF TERMS AND CONDITIONS/;
    const hasTerms = (section: string): boolean => {
      const [, license] = /The terms are in the section "([^"]+)"/.exec(section) ?? [];
      return terms.test(license === undefined ? section : (sections.find((one) => one.startsWith(license)) ?? ''));
    };
    assert.deepEqual(
      sections.filter((section) => !hasTerms(section)).map((section) => section.slice(0, 60)),
      [],
    );
    for (const name of [
      'libp2p',
      'commander',
      'napi-macros',
      '@koromix/koffi-linux-x64',
      'Lua',
      'Emscripten',
      'musl',
    ]) {
      assert.ok(
        sections.some((section) => section.startsWith(`${name} `)),
        name,
      );
    }
    assert.match(notices, /The LevelDB Authors/);
  });

  it('holds every file that its pages link to', async () => {
    const pages = packed.filter((path) => path.endsWith('.md'));
    assert.ok(pages.includes('./docs/start.md'));
    for (const page of pages) {
      const text = (await readFile(join(root, page), 'utf8')).replaceAll(/^```.*?^```/gms, '');
      for (const [, link = ''] of text.matchAll(/\]\((?![a-z]+:)([^)\s#]+)/g)) {
        const target = `./${posix.join(posix.dirname(page), link)}`;
        assert.ok(
          packed.some((path) => path === target || path.startsWith(`${target}/`)),
          `${page} links to ${link}`,
        );
      }
    }
  });

  it('gives import and require the same modules', async () => {
    const program = `
      const assert = require('node:assert/strict');
      (async () => {
        for (const name of ${JSON.stringify(modules)}) {
          const required = require(name);
          const { default: whole, ...imported } = await import(name);
          assert(Object.keys(required).length > 0, name);
          assert.deepEqual({ ...imported, ...(whole && { default: whole }) }, { ...required }, name);
        }
      })();`;
    // What frameworks bring lies there in this clone.
    const NODE_PATH = join(root, 'node_modules', '.pnpm', 'node_modules');
    await execute(process.execPath, ['--unhandled-rejections=strict', '-e', program], {
      cwd: project,
      env: { ...env, NODE_PATH },
    });
  });

  it('has types for the module settings node10, node16 and bundler', async () => {
    // The frameworks' own types are not installed beside the package here.
    const ofFrameworks = /express|fastify|hono|react-router|unstorage/;
    const names = modules.filter((name) => !ofFrameworks.test(name));
    const imports = names.map((name, index) => `import * as m${index} from '${name}';\nexport { m${index} };`);
    const use = `import { Client } from 'holdfast';
// @ts-expect-error An address is text: this would pass if the types were not found.
new Client({ nodes: [7400] });`;
    await writeFile(join(project, 'program.ts'), `${imports.join('\n')}\n${use}\n`);
    await writeFile(join(project, 'package.json'), '{ "type": "commonjs" }');
    await compile('tsc6', ['--module', 'commonjs', '--moduleResolution', 'node10', '--ignoreDeprecations', '6.0']);
    await compile('tsc', ['--module', 'node16']);
    await compile('tsc', ['--module', 'esnext', '--moduleResolution', 'bundler']);
  });

  it('loads under the loader of ts-node', async () => {
    const program = `import { Client } from 'holdfast/client';\nconst { name } = Client;\nconsole.log(name);\n`;
    await writeFile(join(project, 'program.mjs'), program);
    const settings = { TS_NODE_TRANSPILE_ONLY: '1', TS_NODE_COMPILER: '@typescript/typescript6' };
    const words = ['--no-warnings', '--loader', 'ts-node/esm', 'program.mjs'];
    const { stdout } = await execute(process.execPath, words, { cwd: project, env: { ...env, ...settings } });
    assert.equal(stdout, 'Client\n');
  });

  it('names in its types no package but frameworks', async () => {
    const allowed = new Set([...Object.keys(manifest.peerDependencies), 'express']);
    const directory = join(root, 'dist', 'cjs');
    const files = (await readdir(directory, { recursive: true })).filter((name) => name.endsWith('.d.ts'));
    assert(files.length >= modules.length);
    for (const file of files) {
      const text = await readFile(join(directory, file), 'utf8');
      for (const [, from = ''] of text.matchAll(/\b(?:from|import\() ?'([^'.][^']*)'/g)) {
        assert(allowed.has(from) || from.startsWith('node:'), `${file} imports ${from}`);
      }
    }
  });
});
