// Checks that a Node.js binary can be shipped alone, and finds its license.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { BuildError } from './tools.mjs';

/** @typedef {{ binary: string, license: string, version: string, arch: string }} Runtime */

/** Those of glibc and GCC, which every distribution with glibc has. */
const systemLibrary = /^lib(c|m|dl|rt|pthread|stdc\+\+|gcc_s|atomic)\.so\.\d+$/;
/** Relative to the binary's prefix: in an official release, and in a Debian package of one. */
const licensePaths = ['LICENSE', 'share/doc/nodejs/LICENSE', 'share/doc/nodejs/copyright'];
const useOfficial = 'specify an official Linux binary of Node.js 20.19 or later for this machine with --runtime';
/** By major version, from the release schedule of Node.js. Odd versions in this range had no long-term support. */
const supportEnds = { 20: '2026-04-30', 22: '2027-04-30', 24: '2028-04-30', 26: '2029-04-30' };

/**
 * @param {string} version
 * @param {number} nowMs
 * @returns {string | undefined} a warning if that version gets no security fixes
 */
export function supportWarning(version, nowMs) {
  const major = Number.parseInt(version, 10);
  if (major > 26 || nowMs < Date.parse(supportEnds[major])) return undefined;
  return `the packages embed Node.js ${version}, whose support has ended: specify a current LTS release with --runtime`;
}

/**
 * @param {string} path of the binary
 * @param {string | undefined} license its license file, if that is not beside it
 * @returns {Runtime}
 * @throws {BuildError}
 */
export function inspectRuntime(path, license) {
  const { stdout } = spawnSync(path, ['-p', '[process.version, process.platform, process.arch].join(" ")']);
  const [, version, major, minor, arch] = /^v((\d+)\.(\d+)\S*) linux (x64|arm64)\n$/.exec(`${stdout}`) ?? [];
  if (version === undefined) throw new BuildError(`${path} does not run as Node.js on x64 or arm64`, useOfficial);
  if (Number(major) < 20 || (Number(major) === 20 && Number(minor) < 19)) {
    throw new BuildError(`${path} is Node.js ${version}, which is too old`, useOfficial);
  }
  const binary = realpathSync(path);
  checkLibraries(binary);
  return { binary, license: findLicense(binary, license), version, arch };
}

/** @param {string} binary */
function checkLibraries(binary) {
  const { status, stdout } = spawnSync('ldd', [binary], { encoding: 'utf8' });
  if (status !== 0) throw new BuildError(`${binary} is a script, or is not linked to glibc`, useOfficial);
  const others = Array.from(stdout.matchAll(/^\s*(lib\S+) =>/gm), ([, name]) => name).filter(
    (name) => !systemLibrary.test(name),
  );
  if (others.length === 0) return;
  throw new BuildError(`${binary} needs libraries that other hosts may lack: ${others.join(', ')}`, useOfficial);
}

/**
 * @param {string} binary
 * @param {string | undefined} given
 * @returns {string}
 */
function findLicense(binary, given) {
  const candidates = given === undefined ? licensePaths.map((path) => join(binary, '..', '..', path)) : [given];
  const isLicense = (path) =>
    existsSync(path) && statSync(path).isFile() && readFileSync(path, 'utf8').includes('Node.js is licensed for use');
  const found = candidates.find(isLicense);
  if (found !== undefined) return found;
  const hint = 'specify the LICENSE file of that Node.js release with --license';
  throw new BuildError(`the license of Node.js is not in ${candidates.join(' or ')}`, hint);
}
