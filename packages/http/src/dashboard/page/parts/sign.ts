import { type Child, vnode } from '../markup/vnode.ts';

export type Level = 'good' | 'notice' | 'warning' | 'bad' | 'unknown';

const words = { good: 'OK', notice: 'Notice', warning: 'Warning', bad: 'Critical', unknown: 'Unknown' } as const;

/** Each level has its own shape, because not everyone can distinguish the colors. */
export const shapes: Readonly<Record<Level, string>> = {
  good: 'M12 2a10 10 0 1 0 0 20 10 10 0 0 0 0-20zm-1.6 14.6-4.3-4.3 1.7-1.7 2.6 2.6 5.8-5.8 1.7 1.7z',
  notice: 'M12 2a10 10 0 1 0 0 20 10 10 0 0 0 0-20zm-1.2 4.5h2.4v2.4h-2.4zm0 4h2.4v7h-2.4z',
  warning: 'M12 2 1 21.5h22zm-1.2 7h2.4v6.2h-2.4zm0 7.9h2.4v2.3h-2.4z',
  bad: 'M7.9 2 2 7.9v8.2L7.9 22h8.2l5.9-5.9V7.9L16.1 2zm-.5 7.1 1.7-1.7 2.9 2.9 2.9-2.9 1.7 1.7-2.9 2.9 2.9 2.9-1.7 1.7-2.9-2.9-2.9 2.9-1.7-1.7 2.9-2.9z',
  unknown: 'M12 2a10 10 0 1 0 0 20 10 10 0 0 0 0-20zm0 2.4a7.6 7.6 0 1 1 0 15.2 7.6 7.6 0 0 1 0-15.2z',
};

export function sign(level: Level): Child {
  return vnode(
    'svg',
    { class: 'sign', viewBox: '0 0 24 24', role: 'img', 'aria-label': words[level] },
    vnode('path', { d: shapes[level], 'fill-rule': 'evenodd' }),
  );
}
