/** Finds settings in the Linux package's holdfast.env that systemd has not passed to the running node. */
import { readFile } from 'node:fs/promises';

const POLL_MS = 5_000;
/** Changes to these variables are not reported, because a node joins or bootstraps only at its first start. */
const forFirstStart = ['HOLDFAST_JOIN', 'HOLDFAST_EXPECT'];

export interface SettingsFile {
  readonly path: string;
  /** The file's contents when the node started. */
  readonly text: string;
}

/** Parses the variables, stripping quotes and spaces from values. As in systemd, the last assignment wins. */
export function variablesIn(text: string): Map<string, string> {
  const assignments = text.matchAll(/^[ \t]*(HOLDFAST_\w+)[ \t]*=(.*)/gm);
  return new Map(Array.from(assignments, ([, name = '', value = '']) => [name, value.replaceAll(/["'\s]/g, '')]));
}

/** Returns a warning for each setting that is ignored because of its form, such as `export …` or no HOLDFAST_ prefix. */
export function malformedLines({ path, text }: SettingsFile, known: readonly string[]): string[] {
  return text.split('\n').flatMap((line, index) => {
    const word = /^\s*(?:export\s+)?(?:HOLDFAST_|--)?([\w-]+)/.exec(line)?.[1] ?? '';
    const meant = `HOLDFAST_${word.toUpperCase().replaceAll('-', '_')}`;
    if (variablesIn(line).size > 0 || !known.includes(meant)) return [];
    return `line ${index + 1} of ${path} is ignored, because it does not begin with ${meant}=`;
  });
}

export function changedSettings({ path, text }: SettingsFile, currentText: string): string[] {
  const [before, now] = [variablesIn(text), variablesIn(currentText)];
  return [...new Set([...before.keys(), ...now.keys()])]
    .filter((name) => (before.get(name) ?? '') !== (now.get(name) ?? '') && !forFirstStart.includes(name))
    .map((name) => `${name} in ${path} has changed since the node started`);
}

/** @returns a function that describes the changes that wait for a restart */
export function watchSettingsFile(file: SettingsFile): () => readonly string[] {
  let changes: readonly string[] = [];
  const poll = async (): Promise<void> => {
    changes = changedSettings(file, await readFile(file.path, 'utf8').catch(() => file.text));
    setTimeout(poll, POLL_MS).unref();
  };
  void poll();
  return () => changes;
}
