/** Parses and formats the JSON of the command line and the HTTP API. */
export * from './documents.ts';
export { describeEnding } from './ending-description.ts';
export * from './filter-times.ts';
export { historyDocument, historyItemDocument, historySinceDocument } from './history-document.ts';
export { membersDocument, readMembersDocument } from './members-document.ts';
export * from './parse-units.ts';
export { readJson } from './read-json.ts';
export { asObject, checkShape, type JsonObject } from './shape.ts';
export { guardShapes, readTransaction } from './txn-document.ts';
export { decodeText } from './utf8-text.ts';
