// Serves the built book below a path, as a static host would. Then follows its links, and plays it.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { browser, drawn, newPage } from "./browser.mjs";
import { walk } from "./lessons.mjs";

const folder = process.argv[4];
const BASE = "/slotscope/";
const TYPES = {
  ".html": "text/html; charset=utf-8",
  ".css": "text/css",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
};

/** Returns the file that the host sends for an address, if it has one. */
function fileAt(url) {
  const path = decodeURIComponent(url.pathname).replace(/\/$/, "/index.html");
  if (!path.startsWith(BASE)) return undefined;
  const file = join(folder, path.slice(BASE.length));
  return statSync(file, { throwIfNoEntry: false })?.isFile() ? file : undefined;
}

const notFound = [];
const server = createServer((request, response) => {
  const file = fileAt(new URL(request.url, "http://127.0.0.1"));
  if (!file) {
    notFound.push(request.url);
    return response.writeHead(404).end();
  }
  const type = TYPES[extname(file)] ?? "application/octet-stream";
  response.writeHead(200, { "content-type": type }).end(readFileSync(file));
});
await once(server.listen(0, "127.0.0.1"), "listening");
const home = `http://127.0.0.1:${server.address().port}${BASE}`;

/** Runs in the browser. Returns the ids in a page, and the addresses that it refers to. */
function parse([html, address]) {
  const page = new DOMParser().parseFromString(html, "text/html");
  const links = [];
  for (const element of page.querySelectorAll("[href], [src]")) {
    links.push(new URL(element.getAttribute("href") ?? element.getAttribute("src"), address).href);
  }
  return { links, ids: [...page.querySelectorAll("[id]")].map((element) => element.id) };
}

async function allLinksLeadSomewhere(page) {
  const pages = new Map();
  for (const name of readdirSync(folder, { recursive: true })) {
    if (!name.endsWith(".html")) continue;
    const file = join(folder, name);
    pages.set(file, await page.evaluate(parse, [readFileSync(file, "utf8"), home + name]));
  }
  const broken = [];
  let count = 0;
  for (const [from, { links }] of pages) {
    for (const url of links.map((link) => new URL(link))) {
      if (url.origin !== new URL(home).origin) continue;
      count++;
      const file = fileAt(url);
      // The player's fragment describes a run.
      const id = file?.endsWith("/web/index.html") ? "" : decodeURIComponent(url.hash.slice(1));
      if (!file || (id && !pages.get(file)?.ids.includes(id))) broken.push(`${from}: ${url}`);
    }
  }
  assert.deepEqual(broken, []);
  assert.ok(count > pages.size);
  console.log(`  ${count} links in ${pages.size} pages`);
}

async function playerIsReady(page) {
  await page.waitForFunction(() => document.body.dataset.ready && view.formed);
  await drawn(page);
}

async function lessonOnePlays(page, words) {
  await page.goto(`${home}lessons/${words.language}/01-one-node.html`);
  await page.frameLocator("iframe.run").getByText(words.lesson).first().waitFor();
  await page.goto(`${home}lessons/${words.about}.html`);
  await page.locator("a.play").click();
  await playerIsReady(page);
  assert.ok((await page.locator("body").innerText()).includes(words.lesson));
  assert.deepEqual(await walk(page), []);
}

async function theSandboxFailsOver(page, words) {
  await page.goto(home);
  await page.locator("a.play").first().click();
  await playerIsReady(page);
  await page.locator('.actor[aria-label^="n2"]').click();
  await page.getByRole("button", { name: words.kill, exact: true }).click();
  await page.locator("#timeline h3", { hasText: words.replaced }).waitFor();
}

async function step(what, does, words) {
  console.log(what);
  const viewport = { width: 1280, height: 800 };
  const page = await newPage({ viewport, locale: words?.language });
  page.on("pageerror", (error) => {
    throw error;
  });
  await does(page, words);
  await page.close();
  assert.deepEqual(notFound, []);
}

await step("all links lead somewhere", allLinksLeadSomewhere);
for (const words of [
  {
    language: "en",
    about: "about",
    lesson: "Why one node is not enough",
    kill: "Kill",
    replaced: "n5 replaced n2",
  },
  {
    language: "zh",
    about: "about-zh",
    lesson: "为什么单机不够",
    kill: "杀死",
    replaced: "n5 接替了 n2",
  },
]) {
  await step(`lesson 1 plays to its end (${words.language})`, lessonOnePlays, words);
  await step(`the sandbox fails over (${words.language})`, theSandboxFailsOver, words);
}
await browser.close();
server.close();
