"use strict";
// Helpers for building the page. Texts are always inserted as text, never as markup.

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Returns an element that is known to exist. @param {ParentNode} box @param {string} selector */
const inside = (box, selector) => /** @type {HTMLElement} */ (box.querySelector(selector));

/**
 * Creates an element. Keys that begin with `--` are CSS variables, and others are properties.
 * @param {string} tag @param {Record<string, unknown>} [properties]
 * @param {...(Node | string)} children
 */
function el(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [key, value] of Object.entries(properties)) {
    if (key.startsWith("--")) element.style.setProperty(key, String(value));
    else Object.assign(element, { [key]: value });
  }
  element.append(...children);
  return element;
}

/**
 * Creates an SVG element.
 * @param {string} tag @param {Record<string, string | number>} attributes
 * @param {...(Node | string)} children
 */
function shape(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.append(...children);
  return element;
}

/** Creates a button. @param {string} text @param {() => unknown} onclick */
function button(text, onclick, className = "") {
  return el("button", { type: "button", className, onclick }, text);
}

/** @param {Element} box @param {string} text */
function put(box, text) {
  if (box.textContent !== text) box.textContent = text;
}

/**
 * Replaces the content of a box if `key` has changed, and keeps the focus. Returns whether it has.
 * @param {Element} box @param {unknown} key @param {() => (Node | string)[]} make
 */
function render(box, key, make) {
  const text = JSON.stringify([key, lang]);
  if (render.keys.get(box) === text) return false;
  render.keys.set(box, text);
  const controls = () => /** @type {HTMLElement[]} */ ([...box.querySelectorAll("button, input")]);
  const focused = controls().findIndex((control) => control === document.activeElement);
  box.replaceChildren(...make());
  if (focused >= 0) (controls()[focused] ?? controls().at(-1))?.focus({ preventScroll: true });
  return true;
}
/** @type {WeakMap<Element, string>} */
render.keys = new WeakMap();

/**
 * Scrolls a box until an element in it is visible. `scrollIntoView` would also scroll a page that
 * embeds this one.
 * @param {HTMLElement} box @param {Element} element
 */
function reveal(box, element, roomBelow = 6) {
  const outer = box.getBoundingClientRect();
  const inner = element.getBoundingClientRect();
  const below = Math.max(0, inner.bottom + roomBelow - outer.bottom);
  const zoom = outer.height / box.offsetHeight || 1;
  box.scrollTop += Math.min(below, inner.top - 6 - outer.top) / zoom;
}

/** Returns the CSS colour of an ink. @param {Ink} ink */
const colour = (ink) => `var(--${ink})`;

/** Like `colour`, for areas. In the colour of text, they would be too heavy. @param {Ink} ink */
const mild = (ink) => colour(ink === "text" || ink === "strong" ? "faint" : ink);

/** Returns the attribute that gives a shape its colour. @param {Ink} ink */
const tinted = (ink) => ({ style: `--c: ${colour(ink)}` });

/** @param {Span} span */
const inked = ({ text, ink }) => el("span", { className: `inked ink-${ink}`, "--c": colour(ink) }, text);

/** Converts text in backquotes to code. @param {string} text */
const marked = (text) => text.split("`").map((part, i) => (i % 2 ? el("code", {}, part) : part));

/** @param {Span[]} sentences */
function sentencesOf(sentences) {
  return sentences.flatMap(({ text, ink }) => [
    el("span", { className: `inked ${ink}`, "--c": colour(ink) }, ...marked(text)),
    " ",
  ]);
}

/**
 * Returns the class of a part, with `lit` if the text points at it.
 * @param {string} name @param {{lit: boolean}} part
 */
const classOf = (name, { lit }) => (lit ? `${name} lit` : name);

/** Returns the width of a text in pixels. @param {string} text @param {number} size */
function textWidth(text, size, weight = 400) {
  textWidth.family ||= getComputedStyle(document.body).fontFamily;
  const font = `${weight} ${size}px ${textWidth.family}`;
  if (textWidth.font !== font) textWidth.pen.font = textWidth.font = font;
  return textWidth.pen.measureText(text).width;
}
textWidth.pen = /** @type {CanvasRenderingContext2D} */ (
  document.createElement("canvas").getContext("2d")
);
textWidth.family = "";
textWidth.font = "";

/**
 * Returns the longest form that fits, if any.
 * @param {Phrase} phrase @param {number} room @param {number} size
 */
function fitting(phrase, room, size, weight = 400) {
  return phrase.forms.find((form) => textWidth(form, size, weight) <= room);
}

/**
 * Returns the longest form that fits, or else the shortest.
 * @param {Phrase} phrase @param {number} room @param {number} size
 */
function shortened(phrase, room, size, weight = 400) {
  return fitting(phrase, room, size, weight) ?? phrase.forms.at(-1) ?? "";
}

// `play --browser` has another port at each start. Cookies outlast that, and localStorage does not.
const COOKIE_SECONDS = 365 * 24 * 3600;

/** @param {string} key */
function stored(key) {
  if (window.SLOTSCOPE_IS_SERVED) {
    const cookie = document.cookie.split("; ").find((it) => it.startsWith(`${key}=`));
    return cookie?.slice(key.length + 1) ?? null;
  }
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

/** @param {string} key @param {string} value */
function store(key, value) {
  if (window.SLOTSCOPE_IS_SERVED) {
    document.cookie = `${key}=${value}; path=/; max-age=${COOKIE_SECONDS}; samesite=strict`;
    return;
  }
  try {
    localStorage.setItem(key, value);
  } catch {
    // A page from disk may have no storage.
  }
}

/** @param {number} value @param {number} low @param {number} high */
const clamp = (value, low, high) => Math.max(low, Math.min(value, high));

/**
 * Returns how many entries of a sorted list have a key of at most `limit`.
 * @template T @param {T[]} list @param {number} limit @param {(entry: T) => number} key
 */
function countUpTo(list, limit, key) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (key(list[middle]) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
