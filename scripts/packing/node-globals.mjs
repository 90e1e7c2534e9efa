// The libraries use these exports instead of the globals with the same names.

// jsdom has its own `Uint8Array`, of which a Buffer is no instance. msgpackr would then encode a Buffer as an object.
const NodeUint8Array = Object.getPrototypeOf(Buffer.prototype).constructor;

export { NodeUint8Array as Uint8Array };
