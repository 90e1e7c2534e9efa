/** An unstorage driver over Holdfast. */
export { type HoldfastDriverOptions, holdfastDriver, holdfastDriver as default } from './holdfast-driver.ts';
