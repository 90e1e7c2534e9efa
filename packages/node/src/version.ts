/** The software version, as in the package manifests. */
export const version = '0.7.0';
