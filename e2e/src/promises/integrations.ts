/** The public names of the packages for logins in other languages. They are read from the source, which needs no toolchain. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Offer } from './offer.ts';

/** Each pattern searches what the first group of the previous one has matched, and the last one finds the names. */
type Declaration = readonly [kind: string, file: string, ...patterns: RegExp[]];

const PYTHON = 'python/src/holdfast_logins';
const JAVA = 'spring-boot/src/main/java/holdfast/logins';
const RUBY_TYPES = 'rails/sig/holdfast.rbs';
const quoted = /"(\w+)"/g;
const pythonExports = [/^__all__ = \[([^\]]+)/gm, quoted];
const pythonMembers = (name: string): RegExp[] => [
  new RegExp(`^class ${name}:(.+?)\n\n\n`, 'gms'),
  /^ {4}(?:def )?([a-z]\w*)[(:]/gm,
];
const rubyMembers = (name: string): RegExp[] => [
  new RegExp(`${name}\n(.+?) end\n`, 'gs'),
  /(?:def|attr_reader) ([\w?]+):/g,
];
const composerName = /^ {2,4}"name": "(.+)"/gm;
const phpMethods = /@method .+? (\w+)\(/g;
const phpCommand = /'(holdfast:\w+)/g;
const recordFields = [/^public record (.+?) \{/gms, / (\w+)(?:,|\))$/gm];

const declarations: readonly Declaration[] = [
  ['python package', 'python/pyproject.toml', /^name = "(.+)"/gm],
  ['python export', `${PYTHON}/__init__.py`, ...pythonExports],
  ['python device', `${PYTHON}/_devices.py`, ...pythonMembers('Device')],
  ['python call', `${PYTHON}/_api.py`, ...pythonMembers('Logins')],
  ['django call', `${PYTHON}/django/__init__.py`, ...pythonExports],
  ['django setting', `${PYTHON}/django/_settings.py`, /"([A-Z_]+|holdfast_logins\.[\w.]+)"/g],
  ['django holdfast_transition', `${PYTHON}/django/management/commands/holdfast_transition.py`, /"(--[\w-]+)"/g],
  ['flask export', `${PYTHON}/flask.py`, ...pythonExports],
  ['flask call', `${PYTHON}/flask.py`, ...pythonMembers('HoldfastLogins')],
  ['flask setting', `${PYTHON}/flask.py`, /^SETTINGS = (.+)/gm, quoted],
  ['flask command', `${PYTHON}/flask.py`, /^@\w+\.(?:command|option)\("([\w-]+)"/gm],
  ['php package', 'php/logins/composer.json', composerName],
  ['php device', 'php/logins/src/Device.php', /public readonly \w+ \$(\w+)/g],
  ['php error', 'php/logins/src/LoginsException.php', /class (\w+) extends/g],
  ['laravel package', 'php/laravel/composer.json', composerName],
  ['laravel call', 'php/laravel/src/Logins.php', phpMethods],
  ['laravel setting', 'php/laravel/config/holdfast.php', /'(\w+)' =>/g],
  ['laravel variable', 'php/laravel/config/holdfast.php', /env\('(\w+)'/g],
  ['laravel command', 'php/laravel/src/TransitionCommand.php', phpCommand],
  ['symfony package', 'php/symfony/composer.json', composerName],
  ['symfony call', 'php/symfony/src/Logins.php', phpMethods],
  ['symfony call', 'php/symfony/src/Logins.php', /public function (\w+)\((?:mixed \$user|.*: FirewallLogins$)/gm],
  ['symfony setting', 'php/symfony/src/HoldfastSymfonyBundle.php', /\$options->\w+Node\('(\w+)'/g],
  ['symfony setting sessions', 'php/symfony/src/HoldfastSymfonyBundle.php', /\$sessions->\w+Node\('(\w+)'/g],
  ['symfony command', 'php/symfony/src/TransitionCommand.php', phpCommand],
  ['rails package', 'rails/holdfast-logins.gemspec', /\.name = '(.+)'/g],
  ['rails class', RUBY_TYPES, /class (\w+)/g],
  ['rails class', 'rails/lib/holdfast/session_cache.rb', /^ {2}class (\w+)/gm],
  ['rails function', RUBY_TYPES, /def self\.(\w+)/g],
  ['rails controller', RUBY_TYPES, ...rubyMembers('module Controller')],
  ['rails call', RUBY_TYPES, ...rubyMembers('class Guard')],
  ['rails device', RUBY_TYPES, ...rubyMembers('class Device')],
  ['rails setting', 'rails/lib/holdfast/logins/settings.rb', /NAMES = %i\[(.+)\]/g, /(\w+)/g],
  ['rails task', 'rails/lib/holdfast/logins/transition.rake', /^ +task (\w+):/gm],
  ['spring package', 'spring-boot/pom.xml', /^ {2}<artifactId>(.+?)</gm],
  ['spring call', `${JAVA}/HoldfastLogins.java`, /^ {2}public \S+ (\w+)\(/gm],
  ['spring device', `${JAVA}/Device.java`, ...recordFields],
  ['spring error', `${JAVA}/LoginsException.java`, /^public class (\w+)/gm],
  ['spring setting', `${JAVA}/HoldfastLoginsProperties.java`, ...recordFields],
  ['spring option', `${JAVA}/TransitionCommand.java`, /getOptionValues\("(.+?)"/g],
];

export function addIntegrations(offer: Offer, clone: string): void {
  const directory = join(clone, 'integrations');
  for (const [kind, file, ...patterns] of declarations) {
    let found = [readFileSync(join(directory, file), 'utf8')];
    for (const pattern of patterns)
      found = found.flatMap((text) => [...text.matchAll(pattern)].map(([, group = '']) => group));
    assert.ok(found.length > 0, `integrations/${file} declares no ${kind}: adapt the pattern to its source`);
    for (const name of found) offer.add(`integration ${kind} ${name}`);
  }
}
