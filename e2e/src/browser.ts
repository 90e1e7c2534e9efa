/** A real browser, where there is one. */
import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

export const executablePath = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'].find(
  existsSync,
);

/** Describes tests that need a browser; they are skipped on a machine without one. */
export function describeInBrowser(what: string, tests: (this: Mocha.Suite, browser: () => Browser) => void): void {
  if (executablePath === undefined) {
    it.skip(`${what}: there is no chromium on this machine`, () => {});
    return;
  }
  describe(what, function () {
    let browser: Browser | undefined;
    before(async () => {
      browser = await launch(executablePath);
    });
    after(() => browser?.close());
    tests.call(this, () => browser as Browser);
  });
}

/** Chromium obeys only its last `--disable-features`, so this repeats those of Playwright that matter here. */
const disabledFeatures = [
  ...['AvoidUnnecessaryBeforeUnloadCheckSync', 'DestroyProfileOnBrowserClose', 'PaintHolding', 'HttpsUpgrades'],
  ...['HttpsFirstBalancedModeAutoEnable', 'LensOverlay', 'MediaRouter', 'OptimizationHints', 'Translate'],
  ...['NetworkTimeServiceQuerying', 'AimEnabled'],
  // Each window would start processes for its toolbar, which cost twice as much CPU time as a small page.
  ...['InitialWebUI', 'PreloadTopChromeWebUI', 'WebUIReloadButton', 'SpareRendererForSitePerProcess'],
  ...['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup', 'WebUIOmniboxFullPopup'],
];

/** With a profile of its own, that goes with it. */
export function launch(executablePath: string): Promise<Browser> {
  // Chromium refuses its sandbox to root alone.
  const sandbox = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  const disabled = [
    '--disable-gpu',
    '--disable-background-networking',
    `--disable-features=${disabledFeatures.join()}`,
  ];
  return chromium.launch({ executablePath, args: [...sandbox, ...disabled] });
}
