import { laravelVariants } from '../../src/logins/frameworks/laravel.ts';
import { phpDriver } from '../../src/logins/frameworks/php.ts';
import { symfonyVariants } from '../../src/logins/frameworks/symfony.ts';
import { testPackages } from './package-tests.ts';
import { testTranscripts } from './transcript-tests.ts';

describe('logins for PHP', function () {
  testPackages(this, { ...laravelVariants, ...symfonyVariants });
  testTranscripts('PHP', phpDriver);
});
