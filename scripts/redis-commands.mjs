// Generates docs/reference/redis-commands.md from the command table.
//   node --import ./scripts/typescript/register.mjs --conditions=@holdfast/source scripts/redis-commands.mjs
import { writeFileSync } from 'node:fs';
import { commandPageUrl, renderCommandPage } from '../packages/redis/test/command-page.ts';

writeFileSync(commandPageUrl, renderCommandPage());
