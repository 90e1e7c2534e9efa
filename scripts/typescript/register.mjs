// Runs TypeScript sources: node --import ./scripts/typescript/register.mjs --conditions=@holdfast/source FILE.ts
import { register } from 'node:module';

register('./hooks.mjs', import.meta.url);
process.setSourceMapsEnabled(true);
// Where it can, mocha loads tests with require(), which bypasses module hooks.
Object.defineProperty(process.features, 'require_module', { value: false });
