/** Which commands of Redis there are, for tools that examine another server. */
export { commandOf } from './table.ts';
export { type MissingFeature, missingFeatureOf, missingFeatures } from './unsupported.ts';
