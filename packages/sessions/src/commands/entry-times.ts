/** Log time as the commands of an entry see it. */
export interface EntryTimes {
  /** Of the entry. */
  timeMs: number;
}
