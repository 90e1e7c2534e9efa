/** Backups and restores on an injected disk and clock, for the simulator: `@holdfast/backup/core`. */
export { type BackupLinks, linksOf } from './backup-files.ts';
export { type BackupClient, noProgress, type RestoreHost } from './ports.ts';
export { type RestoredBackup, type RestoreOptions, runRestore } from './restore-sequence.ts';
export { takePart } from './take-part.ts';
