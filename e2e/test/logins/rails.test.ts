import { railsVariants, rubyDriver } from '../../src/logins/frameworks/rails.ts';
import { testPackages } from './package-tests.ts';
import { testTranscripts } from './transcript-tests.ts';

describe('logins for Rails', function () {
  testPackages(this, railsVariants);
  testTranscripts('Ruby', rubyDriver);
});
