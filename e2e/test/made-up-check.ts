// The release check with other steps: made-up-check.ts CLONE STEPS_AS_JSON --release | --verdict [OPTIONS]
import { runCheck } from '../src/release-check/check.ts';

const [root = '', steps = '', ...args] = process.argv.slice(2);
const prepare = async () => ({ variables: {}, installs: () => false, lackOf: () => undefined });
process.exitCode = await runCheck({ root, steps: JSON.parse(steps), harness: [], prepare }, args);
