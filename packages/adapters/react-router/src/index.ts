/** A React Router session storage backed by Holdfast. */
export {
  createHoldfastSessionStorage,
  type HoldfastSessionStorage,
  type HoldfastSessionStorageOptions,
} from './session-storage.ts';
