// Saves a picture of each lesson's key moment, as a phone shows it.
import { browser, follow, lessons, only, open, pageOnDisk, PHONE } from "./browser.mjs";

const [folder, language, colorScheme] = process.argv.slice(4);
const phone = { viewport: PHONE, deviceScaleFactor: 2, isMobile: true, hasTouch: true };
const page = await open(`${pageOnDisk}#run=lessons/${lessons[0]}&lang=${language}`, {
  ...phone,
  colorScheme,
});
for (const lesson of lessons.filter((name) => only.test(name))) {
  await follow(page, `#run=lessons/${lesson}&lesson=1&picture=1`);
  await page.screenshot({ path: `${folder}/${lesson}.png` });
  console.log(`${folder}/${lesson}.png`);
}
await browser.close();
