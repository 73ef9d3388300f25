"use strict";
// Links to a moment of a run: its scenario, seed, settings, actions, time and selection.

/** @param {Uint8Array} bytes */
const toBase = (bytes) =>
  btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(""))
    .replace(/\+/g, "-")
    .replace(/\//g, "_")
    .replace(/=+$/, "");
/** @param {string} text */
const fromBase = (text) =>
  Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));

/** Maximum size of the scenario in a link after decompression, in bytes. */
const MOST_TEXT = 4 << 20;

/**
 * @param {Uint8Array<ArrayBuffer>} bytes @param {CompressionStream | DecompressionStream} through
 */
async function pass(bytes, through) {
  const parts = [];
  let size = 0;
  for (const reader = new Blob([bytes]).stream().pipeThrough(through).getReader(); ;) {
    const { done, value } = await reader.read();
    if (done) return new Uint8Array(await new Blob(parts).arrayBuffer());
    parts.push(value);
    size += value.length;
    if (size > MOST_TEXT) throw new Error("too large");
  }
}

/** @param {Link} place */
async function toLink(place) {
  const parts = new URLSearchParams();
  if (place.text != null) {
    parts.set(
      "src",
      toBase(
        await pass(new TextEncoder().encode(place.text), new CompressionStream("deflate-raw")),
      ),
    );
  } else if (place.name) parts.set("run", place.name);
  if (place.seed != null) parts.set("seed", String(place.seed));
  if (place.model != null) parts.set("model", String(place.model));
  place.set.forEach((s) => parts.append("set", s));
  if (place.lesson) parts.set("lesson", "1");
  if (place.stop) parts.set("stop", String(place.stop));
  if (place.dial != null) parts.set("dial", String(place.dial));
  if (place.exercise) parts.set("exercise", "1");
  const timed = (/** @type {[Micros, string]} */ [t, line]) => `${(t / 1e6).toFixed(6)} ${line}`;
  place.actions.forEach((action) => parts.append("do", timed(action)));
  place.sweep.forEach((setting) => parts.append("sweep", setting));
  if (place.opened) parts.set("open", String(place.opened));
  if (place.review) parts.set("review", timed(place.review));
  place.secondActions.forEach((action) => parts.append("do2", timed(action)));
  parts.set("t", (place.t / 1e6).toFixed(6).replace(/\.?0+$/, ""));
  if (place.as) parts.set("as", place.as);
  if (place.node) parts.set("node", place.node);
  if (place.figure !== "failover") parts.set("view", place.figure);
  // A link that fixes the language continues to do so.
  if (new URLSearchParams(location.hash.slice(1)).has("lang"))
    parts.set("lang", ["en", "zh"][lang]);
  return `#${parts}`;
}

/** @param {string} hash @returns {Promise<Link>} */
async function fromLink(hash) {
  const parts = new URLSearchParams(hash.replace(/^#/, ""));
  const micros = (/** @type {string | null} */ text) =>
    Math.max(0, Math.round(Number(text ?? 0) * 1e6) || 0);
  /** @type {string | undefined} */
  let text;
  let broken = false;
  const packed = parts.get("src");
  if (packed) {
    try {
      text = new TextDecoder().decode(
        await pass(fromBase(packed), new DecompressionStream("deflate-raw")),
      );
    } catch {
      broken = true;
    }
  }
  /** @param {string} key */
  const number = (key) => (/^\d+$/.test(parts.get(key) ?? "") ? Number(parts.get(key)) : undefined);
  /** @param {string} key @returns {[Micros, string][]} */
  const timed = (key) =>
    parts.getAll(key).map((line) => {
      const [at, ...rest] = line.split(" ");
      return [micros(at), rest.join(" ")];
    });
  return {
    name: parts.get("run") ?? undefined,
    text,
    seed: number("seed"),
    model: number("model"),
    set: parts.getAll("set"),
    actions: timed("do"),
    sweep: parts.getAll("sweep"),
    opened: number("open"),
    review: timed("review")[0] ?? null,
    secondActions: timed("do2"),
    t: micros(parts.get("t")),
    as: parts.get("as") ?? "",
    node: parts.get("node") ?? "",
    figure: parts.get("view") ?? "failover",
    lesson: parts.has("lesson"),
    stop: number("stop"),
    dial: number("dial"),
    picture: parts.has("picture"),
    exercise: parts.has("exercise"),
    broken,
  };
}
