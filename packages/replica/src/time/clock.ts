export type { Clock, Timer } from '@holdfast/base';
