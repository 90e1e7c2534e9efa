import { laravelVariants } from '../../src/logins/frameworks/laravel.ts';
import { symfonyVariants } from '../../src/logins/frameworks/symfony.ts';
import { testPackages } from './package-tests.ts';

describe('logins for PHP', function () {
  testPackages(this, { ...laravelVariants, ...symfonyVariants });
});
