/**
 * The table of clients' deduplication records that were moved to disk. A key is a client ID. A value is an f64 expiry,
 * then the record.
 */
import type { TableFormat } from '@holdfast/tables';

export const spilledClientFormat: TableFormat = {
  partitions: 1,
  expiryOf: (view, valueAt) => view.getFloat64(valueAt),
  discardsExpired: true,
};
