import { djangoVariants } from '../../src/logins/frameworks/django.ts';
import { flaskVariants } from '../../src/logins/frameworks/flask.ts';
import { pythonDriver } from '../../src/logins/frameworks/python.ts';
import { testPackages } from './package-tests.ts';
import { testTranscripts } from './transcript-tests.ts';

describe('logins for Python', function () {
  testPackages(this, { ...djangoVariants, ...flaskVariants });
  testTranscripts('Python', pythonDriver);
});
