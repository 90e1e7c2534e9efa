/** The software version, as in the package manifests. */
export const VERSION = '0.12.0';
