/** Turns the ADDRESS of a command into the tags in which a login record keeps its last addresses. */
import { isIPv4, isIPv6, SocketAddress } from 'node:net';
import { loginKeyOf } from '@holdfast/protocol';

/** An IPv6 address has at most 45 characters, and a zone may follow. */
const ADDRESS_BYTES_MAX = 128;

/**
 * The address to record for this key, in its shortest form, so that every framework's spelling gives the same tag.
 * Undefined if it is no IP address, and for a transition record, which stands for many devices.
 */
export function addressIn(bytes: Buffer | undefined, id: string): string | undefined {
  if (bytes === undefined || bytes.length > ADDRESS_BYTES_MAX || loginKeyOf(id)?.kind === 'transition')
    return undefined;
  const text = bytes.toString('latin1');
  if (isIPv4(text)) return text;
  // A zone names an interface of the application's host, and says nothing about the device.
  const [address = ''] = text.split('%');
  if (!isIPv6(address)) return undefined;
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '');
}
