/** Login records without a framework: for JWTs, API tokens and sockets. */
export { createLogins, type EndOptions, type Login, type LoginsApi, type StartOptions } from './api.ts';
export type { RedisClient } from './connection.ts';
export type { Device } from './devices.ts';
export { LoginsError } from './errors.ts';
export type { LoginsApiOptions } from './options.ts';
