/** Log time as the commands of an entry see it. */
export interface EntryTimes {
  timeMs: number;
}
