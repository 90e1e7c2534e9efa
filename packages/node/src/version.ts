/** The software version, as in the package manifests. */
export const VERSION = '0.9.0';
