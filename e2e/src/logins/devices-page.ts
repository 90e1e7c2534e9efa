import assert from 'node:assert/strict';
import type { Browser as Chromium, Locator, Page } from 'playwright-core';
import { executablePath, launch } from '../browser.ts';
import type { App } from './app.ts';
import type { Browser } from './browser.ts';

const PAGE_TIMEOUT_MS = 60_000;

/** The manual's page of devices, in Chromium. */
export class DevicesPage implements AsyncDisposable {
  readonly page: Page;
  readonly #chromium: Chromium;
  readonly #url: string;

  /** Chromium gets a copy of the browser's cookies. */
  static async open({ origin }: App, { cookies }: Browser): Promise<DevicesPage> {
    const chromium = await launch(executablePath ?? '');
    try {
      const context = await chromium.newContext();
      context.setDefaultTimeout(PAGE_TIMEOUT_MS);
      await context.addCookies([...cookies].map(([name, value]) => ({ name, value, url: origin })));
      const opened = new DevicesPage(chromium, await context.newPage(), `${origin}/devices`);
      await opened.reload();
      return opened;
    } catch (error) {
      await chromium.close();
      throw error;
    }
  }

  private constructor(chromium: Chromium, page: Page, url: string) {
    this.page = page;
    this.#chromium = chromium;
    this.#url = url;
  }

  get endOthers(): Locator {
    return this.page.getByRole('button', { name: /other/i });
  }

  rows(text: string | RegExp): Locator {
    return this.page.locator('li, tr').filter({ hasText: text });
  }

  async reload(): Promise<void> {
    const response = await this.page.goto(this.#url);
    assert.equal(response?.status(), 200, `the page failed: ${(await this.page.content()).slice(0, 500)}`);
  }

  async press(button: Locator): Promise<void> {
    await Promise.all([this.page.waitForEvent('load'), button.click()]);
    await this.reload();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#chromium.close();
  }
}
