/** The PHPUnit tests of the applications for Laravel and Symfony. With HOLDFAST_TEST_NEWEST=1, they run on the newest versions. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { temporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { newestPhp, stablePhp } from '../src/applications/php-suites.ts';
import { recipe } from '../src/applications/recipes.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { laravelVariants } from '../src/logins/frameworks/laravel.ts';
import { phpProgram, requirePackage } from '../src/logins/frameworks/php.ts';
import { symfonyVariants } from '../src/logins/frameworks/symfony.ts';
import { runProgram } from '../src/program.ts';

const suite = process.env.HOLDFAST_TEST_NEWEST === '1' ? newestPhp : stablePhp;
const applications = { laravel: laravelVariants, symfony: symfonyVariants };

describe("a PHP application's own tests", function () {
  // The first run unpacks PHP.
  this.timeout(600_000);

  for (const name of ['laravel', 'symfony'] as const) {
    it(`pass in ${name} without a server, and keep two kinds of users apart on one`, async function () {
      const reason = await suite.install();
      if (reason !== undefined) skip(this, reason);
      await using directory = await temporaryDirectory();
      const port = await freePort();
      const check = async (url?: string): Promise<void> => {
        const cwd = join(directory.path, url === undefined ? 'alone' : 'connected');
        await mkdir(cwd);
        await requirePackage(name, cwd, { suite });
        for (const [file, blocks] of Object.entries(Object.values(applications[name])[0]?.files ?? {})) {
          const code = recipe(blocks, 'proxy').replace('6379', `${port}`);
          await writeFile(join(cwd, file), (file.endsWith('.php') ? '<?php\n' : '') + code);
        }
        if (url !== undefined) await writeFile(join(cwd, 'test.yaml'), `holdfast: { test_url: '${url}' }`);
        const env = { REDIS_PORT: `${port}`, ...(url !== undefined && { HOLDFAST_TEST_URL: url }) };
        const phpunit = suite.tool('phpunit', '--configuration', phpProgram(name, 'phpunit.xml'));
        const { code, stdout, stderr } = await runProgram(phpunit, { cwd, env });
        assert.ok(code === 0 && /^OK/m.test(stdout), stdout + stderr);
      };

      await check();
      await using _ = await ClusterProcess.start(1, ['--redis', `127.0.0.1:${port}`]);
      await check(`redis://127.0.0.1:${port}`);
    });
  }
});
