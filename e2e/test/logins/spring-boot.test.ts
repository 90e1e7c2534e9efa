import { springVariants } from '../../src/logins/frameworks/spring.ts';
import { testPackages } from './package-tests.ts';

describe('logins for Spring Boot', function () {
  testPackages(this, springVariants);
});
