/** Login records for Express, with Passport or with a login of its own. */
export type { RedisClient } from './connection.ts';
export type { Device } from './devices.ts';
export { LoginsError } from './errors.ts';
export { expressLogins, type Logins } from './middleware.ts';
export type { LoginsOptions } from './options.ts';
export type { EndOptions, RequestLogins } from './request-logins.ts';
