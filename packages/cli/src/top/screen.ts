/** A full-screen display on the terminal's alternate screen. */
import type { Screen } from '../io.ts';

const ENTER = '\x1b[?1049h\x1b[?25l';
const LEAVE = '\x1b[?25h\x1b[?1049l';
/** Synchronized output: terminals that support these sequences draw a frame at once, and others ignore them. */
const [BEGIN, END] = ['\x1b[?2026h', '\x1b[?2026l'];

/** Returns undefined without a terminal. @param onChange called with each pressed key, or undefined after a resize */
export function openScreen(onChange: (key: string | undefined) => void): Screen | undefined {
  const { stdout, stdin } = process;
  if (!stdout.isTTY) return undefined;
  let isClosed = false;
  const onKey = (key: Buffer) => onChange(key.toString());
  const onResize = () => onChange(undefined);
  const close = () => {
    if (isClosed) return;
    isClosed = true;
    process.off('exit', close);
    stdout.off('resize', onResize);
    stdout.write(LEAVE);
    if (!stdin.isTTY) return;
    stdin.off('data', onKey);
    stdin.setRawMode(false);
    stdin.pause();
  };
  // Restore the terminal and its cursor however the process exits.
  process.once('exit', close);
  stdout.on('resize', onResize);
  stdout.write(ENTER);
  if (stdin.isTTY) {
    stdin.setRawMode(true);
    stdin.on('data', onKey);
  }
  return {
    get columns() {
      return stdout.columns;
    },
    get rows() {
      return stdout.rows;
    },
    // Overwrite each line and erase its remainder, because clearing the screen first would flicker.
    show: (lines) => void stdout.write(`${BEGIN}\x1b[H${lines.map((line) => `${line}\x1b[K`).join('\n')}\x1b[J${END}`),
    close,
  };
}
