/** Log time as the commands of an entry see it. */
export interface EntryTimes {
  /** Of the entry. */
  timeMs: number;
  /** The earliest expiry that was set since it was last looked at. */
  earliestExpiryMs: number;
}
