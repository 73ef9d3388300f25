// Saves a run, and opens files by dropping them on the page.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { open } from "./browser.mjs";

async function drop(page, name, bytes) {
  await page.evaluate(
    ([name, bytes]) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([new Uint8Array(bytes)], name));
      document.dispatchEvent(new DragEvent("drop", { dataTransfer }));
    },
    [name, [...bytes]],
  );
}

export function addSavingSteps(step, home) {
  step("a run of a sweep is saved with its setting, and opens at its action", async () => {
    const sweep = "sweep=cluster-node-timeout=2s&sweep=cluster-node-timeout=9s";
    const page = await open(`${home}#run=cluster/sandbox&${sweep}&open=2&t=3`);
    await page.evaluate(() => perform("kill n1"));
    const download = page.waitForEvent("download");
    await page.locator("#save").click();
    const file = readFileSync(await (await download).path());
    assert.match(String(file), /cluster-node-timeout = "9s"/);
    assert.match(String(file), /# Each replica is in the zone of its master/);

    await drop(page, "saved.toml", file);
    await page.locator("#title", { hasText: "+ kill n1" }).waitFor();
    assert.equal(await page.evaluate(() => Math.round(view.t / 1e6)), 3);
    await page.close();
  });

  step("a picture that is dropped on the page gets one sentence", async () => {
    const page = await open(home);
    await drop(page, "picture.png", await page.screenshot());
    const note = await page.locator("#note span", { hasText: "picture.png" }).innerText();
    assert.match(note.trim(), /^[^\n]*picture\.png: this is not a scenario[^\n]*$/);
    await page.close();
  });
}
