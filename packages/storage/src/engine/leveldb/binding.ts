/** Importing this module loads LevelDB's native binary. Use `loadLevelDb`. */
export { ClassicLevel } from 'classic-level';
