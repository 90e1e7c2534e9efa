import type { Variant } from '../cases/index.ts';
import { djangoVariants } from './django.ts';
import { expressVariants } from './express.ts';
import { flaskVariants } from './flask.ts';
import { laravelVariants } from './laravel.ts';
import { railsVariants } from './rails.ts';
import { springVariants } from './spring.ts';
import { symfonyVariants } from './symfony.ts';

/** By the names that `--only` takes. */
export const frameworks: Readonly<Record<string, Variant>> = {
  ...expressVariants,
  ...djangoVariants,
  ...flaskVariants,
  ...railsVariants,
  ...laravelVariants,
  ...symfonyVariants,
  ...springVariants,
};
