// npm run references: generates the references of flags, metrics and Redis commands.
import { writeFileSync } from 'node:fs';
import { commandPageUrl, renderCommandPage } from '../../../packages/redis/test/command-page.ts';
import { flagsPage } from './flags.ts';
import { metricsPage } from './metrics.ts';

const directory = new URL('../../../docs/reference/', import.meta.url);
writeFileSync(new URL('flags.md', directory), await flagsPage());
writeFileSync(new URL('metrics.md', directory), metricsPage());
writeFileSync(commandPageUrl, renderCommandPage());
