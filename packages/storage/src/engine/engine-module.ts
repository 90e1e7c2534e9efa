import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isAbsolute, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { errnoOf, StorageError } from '../errors.ts';
import type { LevelDatabase } from './level-port.ts';

/**
 * A module named by `--backend MODULE` exports a factory, as `createEngine` or as its default export. The factory is
 * called at each start and after Holdfast erases the database, while nothing else uses the location. It returns an
 * abstract-level database, or a promise of one. The database need not be open yet.
 */
export interface EngineModule {
  readonly createEngine?: CreateEngine;
  readonly default?: CreateEngine;
}

/**
 * @param location a directory that need not exist. The database must store all its files there, because a closed
 *   database is copied, moved and removed as a directory.
 */
export type CreateEngine = (
  location: string,
  options: CreateEngineOptions,
) => LevelDatabase | PromiseLike<LevelDatabase>;

/** To be passed on to the constructor of the database. */
export interface CreateEngineOptions {
  readonly createIfMissing: true;
  readonly keyEncoding: 'view';
  readonly valueEncoding: 'view';
}

const options: CreateEngineOptions = { createIfMissing: true, keyEncoding: 'view', valueEncoding: 'view' };
const methods = ['open', 'close', 'get', 'getSync', 'batch', 'iterator', 'snapshot', 'clear'] as const;

/** Makes a path absolute. A package name is returned unchanged. */
export function engineModuleName(backend: string): string {
  const isPath = isAbsolute(backend) || backend.startsWith('.') || existsSync(backend);
  return isPath ? resolve(backend) : backend;
}

/**
 * Imports an engine module by path or package name. A package is resolved from the working directory, or else from
 * where Holdfast is installed.
 * @throws {StorageError} `NOT_SUPPORTED` if the module cannot be loaded or exports no factory function
 */
export async function loadEngineModule(backend: string): Promise<(location: string) => Promise<LevelDatabase>> {
  let module: Readonly<Record<string, unknown>>;
  try {
    module = await import(specifierOf(engineModuleName(backend)));
  } catch (cause) {
    throw refused(backend, `cannot be loaded: ${cause instanceof Error ? cause.message : cause}`, cause);
  }
  const create = module.createEngine ?? module.default;
  if (typeof create !== 'function') {
    throw refused(backend, 'must export createEngine(location, options) by name or as its default export');
  }
  if (/^class\b/.test(Function.prototype.toString.call(create))) {
    throw refused(backend, 'exports a class; it must export a factory function createEngine(location, options)');
  }
  return async (location) => checkedDatabase(backend, await create(location, options));
}

function specifierOf(name: string): string {
  if (isAbsolute(name)) return pathToFileURL(name).href;
  try {
    return pathToFileURL(createRequire(join(process.cwd(), 'package.json')).resolve(name)).href;
  } catch (error) {
    // If `require` cannot resolve the name from the working directory, let `import` resolve it relative to Holdfast. A
    // package that exports only for `import` always takes this path.
    if (errnoOf(error) === 'MODULE_NOT_FOUND' || errnoOf(error) === 'ERR_PACKAGE_PATH_NOT_EXPORTED') return name;
    throw error;
  }
}

/** Rejects an unsuitable database at startup, before it can fail in use. */
function checkedDatabase(backend: string, candidate: unknown): LevelDatabase {
  const refuse = (problem: string) => refused(backend, `returned a database that ${problem}`);
  if (typeof candidate !== 'object' || candidate === null || !('supports' in candidate)) {
    throw refuse('is not an abstract-level database');
  }
  const database = candidate as LevelDatabase;
  if (database.supports.getSync !== true) throw refuse('cannot read synchronously (supports.getSync)');
  if (database.supports.explicitSnapshots !== true) throw refuse('has no snapshots (supports.explicitSnapshots)');
  const missing = methods.find((method) => typeof database[method] !== 'function');
  if (missing !== undefined) throw refuse(`has no method ${missing}`);
  return database;
}

function refused(backend: string, problem: string, cause?: unknown): StorageError {
  return new StorageError({ code: 'NOT_SUPPORTED', problem: `engine module ${backend} ${problem}` }, { cause });
}
