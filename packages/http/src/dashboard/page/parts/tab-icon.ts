import { type Level, shapes } from './sign.ts';

const colours: Readonly<Record<Level, string>> = {
  good: '#1a8a4a',
  notice: '#7a8496',
  warning: '#c27803',
  bad: '#d0342c',
  unknown: '#7a8496',
};
let shown: Level | undefined;

/** Shows the cluster's health in the favicon, which stays visible while the tab is in the background. */
export function tabIcon(level: Level): void {
  if (level === shown) return;
  shown = level;
  const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24"><path fill="${colours[level]}" fill-rule="evenodd" d="${shapes[level]}"/></svg>`;
  document.querySelector('link[rel=icon]')?.setAttribute('href', `data:image/svg+xml,${encodeURIComponent(icon)}`);
}
