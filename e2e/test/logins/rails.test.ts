import { railsVariants } from '../../src/logins/frameworks/rails.ts';
import { testPackages } from './package-tests.ts';

describe('logins for Rails', function () {
  testPackages(this, railsVariants);
});
