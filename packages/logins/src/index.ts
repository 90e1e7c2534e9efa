/** The rules of login records, for the Redis commands and the HTTP routes. */
export { abandonRecords, endRecord } from './abandon.ts';
export { addressIn } from './addresses.ts';
export type { RecordName } from './callers.ts';
export { checkRecord } from './check.ts';
export { createRecord, renameRecord, type Store } from './create.ts';
export { deviceTags, labelOfAgent } from './device-tags.ts';
export { type Devices, endDevice, endOthers, listDevices } from './devices.ts';
export { LoginFailure } from './failures.ts';
export { parseName, rowNames } from './helpdesk/device-names.ts';
export { type DeviceRow, readRows } from './helpdesk/device-records.ts';
export { DeviceEnding } from './helpdesk/end-device.ts';
export { deleteUserKeys, listUserKeys, type Reason } from './user-keys.ts';
