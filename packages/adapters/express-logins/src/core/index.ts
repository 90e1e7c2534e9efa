/** Login records without a framework: for JWTs, API tokens and sockets. */
export {
  type CallerOptions,
  createLogins,
  type EndOptions,
  type Login,
  type LoginsApi,
  type StartOptions,
  type TokenOptions,
} from './api.ts';
export type { RedisClient } from './connection.ts';
export type { Device } from './devices.ts';
export { LoginsError } from './errors.ts';
export type { LoginsApiOptions } from './options.ts';
