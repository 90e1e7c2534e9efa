import { djangoVariants } from '../../src/logins/frameworks/django.ts';
import { flaskVariants } from '../../src/logins/frameworks/flask.ts';
import { testPackages } from './package-tests.ts';

describe('logins for Python', function () {
  testPackages(this, { ...djangoVariants, ...flaskVariants });
});
