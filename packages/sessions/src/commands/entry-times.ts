/** The clock that commands use: the highest timestamp of any log entry so far. */
export interface EntryTimes {
  timeMs: number;
}
