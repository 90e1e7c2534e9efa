import { javaDriver, springVariants } from '../../src/logins/frameworks/spring.ts';
import { testPackages } from './package-tests.ts';
import { testTranscripts } from './transcript-tests.ts';

describe('logins for Spring Boot', function () {
  testPackages(this, springVariants);
  testTranscripts('Java', javaDriver);
});
