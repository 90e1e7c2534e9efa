/** Turns a label or a User-Agent header into the tag that names a login record's device. */
import { DEVICE_TAG, limits } from '@holdfast/protocol';
import Bowser from 'bowser';

/** Bounds the time that parsing a header takes. Browsers send about half as much. */
const AGENT_BYTES_MAX = 256;

/** Makes a tag of any bytes, because a strange header must not fail a login. A blank label gets none. */
export function deviceTags(label: Buffer): string[] {
  const text = printable(label.subarray(0, AGENT_BYTES_MAX));
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(limits.tagBytesMax - DEVICE_TAG.length));
  return read === 0 ? [] : [DEVICE_TAG + text.slice(0, read)];
}

/** Names the browser and the system of a User-Agent header. The header of another program is its own label. */
export function labelOfAgent(header: Buffer): Buffer {
  const agent = printable(header.subarray(0, AGENT_BYTES_MAX));
  if (!agent.startsWith('Mozilla/')) return header;
  const { browser, os } = Bowser.parse(agent);
  // For a browser that it does not know, the library returns the start of the header.
  const name = browser.name && !browser.name.startsWith('Mozilla') ? browser.name : 'Browser';
  return Buffer.from(os.name ? `${name} on ${os.name}` : name);
}

/** Replaces invalid UTF-8, and turns control characters and those that reorder text into spaces. */
function printable(bytes: Buffer): string {
  return String(bytes)
    .replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, ' ')
    .trim();
}
