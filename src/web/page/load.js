"use strict";
// Requests are answered by the engine or by a recording in the page. Both have the same interface.

/** The recorded run in an exported page. */
const recording = document.getElementById("recording");

/** Unpacks compressed data in base64. @param {string} packed @param {CompressionFormat} format */
async function unpack(packed, format) {
  const { body } = await fetch(`data:;base64,${packed}`);
  return new Response(body?.pipeThrough(new DecompressionStream(format)), {
    headers: { "Content-Type": "application/wasm" },
  });
}

/**
 * Starts the engine and returns a function that sends it requests. Workers use it, too.
 * @param {WebAssembly.Module} module @returns {Promise<Ask>}
 */
async function connect(module) {
  const { memory, room, ask } = /** @type {EngineExports} */ (
    (await WebAssembly.instantiate(module)).exports
  );
  const [write, read] = [new TextEncoder(), new TextDecoder()];
  return (question) => {
    const text = write.encode(JSON.stringify(question));
    const at = room(text.length);
    new Uint8Array(memory.buffer, at, text.length).set(text);
    const where = BigInt.asUintN(64, ask());
    return JSON.parse(
      read.decode(new Uint8Array(memory.buffer, Number(where >> 32n), Number(where & 0xffffffffn))),
    );
  };
}

/**
 * Returns the engine. If it crashes later, a message appears and the page stops.
 * @returns {Promise<Ask>}
 */
async function loadEngine() {
  // Exported pages already contain the engine, if they have one.
  if (!recording)
    await new Promise((done) =>
      document.head.append(el("script", { src: "engine.js", onload: done, onerror: done })),
    );
  if (!window.SLOTSCOPE_ENGINE) throw new Error("no engine");
  loadEngine.module ??= await WebAssembly.compileStreaming(unpack(window.SLOTSCOPE_ENGINE, "gzip"));
  const engine = await connect(loadEngine.module);
  return (question) => {
    try {
      return engine({ lang: ["en", "zh"][lang], ...question });
    } catch (error) {
      note(say("broke"), true);
      document.body.dataset.broken = "yes";
      throw error;
    }
  };
}
loadEngine.module = /** @type {WebAssembly.Module | null} */ (null);

/**
 * Answers requests from a recording, which cannot be changed.
 * @param {Recording} run @returns {Ask}
 */
function recorded(run) {
  // A recorded frame has only the parts of the stage that have changed.
  for (const [i, frame] of run.frames.entries()) {
    frame.stage = { ...run.frames[i - 1]?.stage, ...frame.stage };
  }
  const countAt = (/** @type {Micros} */ t) => countUpTo(run.frames, t, (frame) => frame.t);
  const speedOf = (/** @type {Frame} */ { speed }) => (speed ? speed[0] / speed[1] : 1);
  /** @param {EngineRequest} question @returns {EngineReply} */
  const reply = (question) => {
    switch (question.do) {
      case "open":
      case "info":
        return run.info;
      case "work":
        return { formed: true, known: run.chart.known, done: true, counted: true };
      case "chart":
        return run.chart;
      case "see": {
        // Playback stops at the first frame that is in slower motion.
        const [first, ...passed] = run.frames.slice(
          countAt(question.since ?? question.t) - 1,
          countAt(question.t),
        );
        return passed.find((frame) => speedOf(frame) < speedOf(first)) ?? passed.at(-1) ?? first;
      }
      case "beliefs":
        return [];
      case "complete":
        return { line: question.line, all: [] };
      default:
        return { error: say("noEngine") };
    }
  };
  return /** @type {Ask} */ (reply);
}
