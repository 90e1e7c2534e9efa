/** Login records for Express, with Passport or with a login of its own. */
export type { EndOptions } from './core/api.ts';
export type { RedisClient } from './core/connection.ts';
export type { Device } from './core/devices.ts';
export { LoginsError } from './core/errors.ts';
export { expressLogins, type Logins } from './middleware.ts';
export type { LoginsOptions } from './options.ts';
export type { RequestLogins } from './request-logins.ts';
