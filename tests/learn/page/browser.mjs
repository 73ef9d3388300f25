// The browser that the tests and the pictures share.
import { readdirSync } from "node:fs";
import { chromium } from "playwright-core";

const executablePath = process.argv[2];
/** The folder of the page. */
export const web = process.argv[3];
/** The page whose engine is WebAssembly. */
export const pageOnDisk = `file://${web}/index.html`;
export const PHONE = { width: 390, height: 844 };
export const only = new RegExp(process.env.SLOTSCOPE_ONLY ?? "");

const files = readdirSync(`${web}/../../../../scenarios/lessons`).filter((file) =>
  file.endsWith(".toml"),
);
export const lessons = files.map((file) => file.replace(".toml", "")).sort();

const args = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];
export const browser = await chromium.launch({ executablePath, args, timeout: 0 });

/** The one limit of a wait, in ms. As in `tests/support/hang.rs`, it only ends a test that hangs. */
const HANG_LIMIT = 900_000;

/** Returns an empty page in a window of its own. */
export async function newPage(options) {
  const page = await browser.newPage(options);
  page.setDefaultTimeout(HANG_LIMIT);
  return page;
}

/** Waits until the page has drawn its present state, and skips the time for reading a new card. */
export function drawn(page) {
  return page.evaluate(() => new Promise(requestAnimationFrame).then(() => releaseCard()));
}

/** Opens an address in a window of its own. */
export async function open(address, options = {}) {
  const page = await newPage({ viewport: { width: 1280, height: 800 }, ...options });
  page.on("pageerror", (error) => {
    throw error;
  });
  await page.goto(address);
  await page.waitForFunction(() => document.body.dataset.ready && view.formed);
  await drawn(page);
  return page;
}

/** Goes to another address of the same page, which keeps its engine. */
export async function follow(page, hash) {
  await page.evaluate((hash) => visit(hash), hash);
  await drawn(page);
}
