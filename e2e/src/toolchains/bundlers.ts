/** Bundlers, each with its usual settings for a server. */
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import type { Project, Toolchain } from './project.ts';

/** An application that imports the package, with a dependency that requires it. */
const application = {
  'required.cjs': "exports.RequestError = require('holdfast/client').RequestError;",
  'main.js': `
    import assert from 'node:assert/strict';
    import { Client, RequestError } from 'holdfast';
    import { secondaryStorage } from 'holdfast/better-auth';
    import { HoldfastStore } from 'holdfast/fastify-session';
    import { HoldfastSessions } from 'holdfast/hono-session';
    import { Keyv5Holdfast } from 'holdfast/keyv';
    import driver from 'holdfast/unstorage';
    import required from './required.cjs';

    async function main() {
      const client = new Client({ nodes: ['127.0.0.1:7400'], timeoutMs: 60_000 });
      const options = { client, timeoutMs: 60_000 };
      const id = crypto.randomUUID();
      await client.store(id, { user: 'ada' });
      assert.deepEqual((await client.get(id)).data, { user: 'ada' });
      const conflict = await client.store(id, {}, { ifAbsent: true }).catch((error) => error);
      assert.ok(conflict instanceof RequestError && conflict instanceof required.RequestError);

      const { setItem: set, getItem: get } = driver(options);
      for (const store of [{ set, get }, new Keyv5Holdfast(options), secondaryStorage(options)]) {
        await store.set(id, 'text');
        assert.equal(await store.get(id), 'text');
      }
      await new HoldfastStore({ ...options, user: () => id }).set(id, { user: id });
      assert.equal(await new HoldfastSessions({ ...options, user: () => id }).destroyByUser(id), 1);
      await client.close();
      console.log('works');
    }
    main();`,
};

const embeddedNode = `
  import { startNode } from 'holdfast/node';
  startNode({ dataDirectory: './n1', join: [], listen: '127.0.0.1:0', log() {} }).then(async (node) => {
    await node.client().store('id', 'works', { timeoutMs: 60_000 });
    console.log((await node.client().get('id', { timeoutMs: 60_000 })).data);
    await node.stop();
  });`;

async function checkBundle(project: Project, file: string): Promise<void> {
  const code = await project.read(file);
  assert.equal(/(from |require\()["']holdfast/.exec(code)?.[0], undefined, `${file} does not contain the package`);
  assert.equal(/dataDirectory|gossipsub|leveldb|WebAssembly/i.exec(code)?.[0], undefined, `${file} contains a node`);
  await project.assertWorks(file);
}

export const bundlers: Readonly<Record<string, Toolchain>> = {
  esbuild: {
    packages: ['esbuild@0.28.2'],
    async check(project) {
      await project.write({ ...application, 'node.js': embeddedNode });
      await project.assertWorks('main.js');
      const binaries = join(project.folder, 'node_modules/holdfast/dist/prebuilds');
      await cp(binaries, join(project.folder, 'out/prebuilds'), { recursive: true });
      for (const [format, extension] of Object.entries({ esm: 'mjs', cjs: 'cjs' })) {
        const flags = ['--bundle', '--platform=node', `--format=${format}`, '--log-level=warning'];
        const output = ['--outdir=out', `--out-extension:.js=.${extension}`];
        assert.equal(await project.run('esbuild', 'main.js', 'node.js', ...flags, ...output), '');
        await checkBundle(project, `out/main.${extension}`);
        await project.assertWorks(`out/node.${extension}`);
      }
    },
  },
  rollup: {
    packages: ['rollup@4.71.1', '@rollup/plugin-node-resolve@16.0.3', '@rollup/plugin-commonjs@29.0.3'],
    async check(project) {
      await project.write(application);
      const plugins = ['--plugin', 'node-resolve', '--plugin', 'commonjs'];
      await project.run('rollup', 'main.js', ...plugins, '--failAfterWarnings', '--file', 'out/main.js');
      await checkBundle(project, 'out/main.js');
    },
  },
  vite: {
    packages: ['vite@8.4.2'],
    async check(project) {
      await project.write(application);
      await project.run('vite', 'build', '--ssr', 'main.js');
      await project.assertWorks('dist/main.js');
      await project.write({ 'vite.config.js': 'export default { ssr: { noExternal: true } };' });
      await project.run('vite', 'build', '--ssr', 'main.js');
      await checkBundle(project, 'dist/main.js');
    },
  },
  webpack: {
    packages: ['webpack@5.113.0', 'webpack-cli@7.3.1'],
    async check(project) {
      await project.write(application);
      const flags = ['--mode', 'production', '--target', 'node', '--fail-on-warnings'];
      await project.run('webpack', './main.js', ...flags, '--output-filename', 'main.cjs');
      await checkBundle(project, 'dist/main.cjs');
    },
  },
};
