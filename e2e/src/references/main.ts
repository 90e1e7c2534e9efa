// npm run references: generates the references of flags and metrics.
import { writeFileSync } from 'node:fs';
import { flagsPage } from './flags.ts';
import { metricsPage } from './metrics.ts';

const directory = new URL('../../../docs/reference/', import.meta.url);
writeFileSync(new URL('flags.md', directory), await flagsPage());
writeFileSync(new URL('metrics.md', directory), metricsPage());
