/** The version of the published package. A test compares it with package.json. */
export const VERSION = '0.12.0';
