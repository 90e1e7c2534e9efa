import { expressVariants } from '../../src/logins/frameworks/express.ts';
import { testPackages } from './package-tests.ts';

describe('logins for Express', function () {
  testPackages(this, expressVariants);
});
