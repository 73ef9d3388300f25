"use strict";
// Requests are answered by the engine or by a recording in the page. Both have the same interface.

/** The recorded run in an exported page. */
const recording = document.getElementById("recording");

/** Unpacks compressed data in base64. @param {string} packed @param {CompressionFormat} format */
async function unpack(packed, format) {
  const { body } = await fetch(`data:;base64,${packed}`);
  return new Response(body?.pipeThrough(new DecompressionStream(format)), { headers: { "Content-Type": "application/wasm" } });
}

/** Starts the engine and returns a function that sends it requests. Workers use it, too. @param {WebAssembly.Module} module @returns {Promise<Ask>} */
async function connect(module) {
  const { memory, room, ask } = /** @type {EngineExports} */ ((await WebAssembly.instantiate(module)).exports);
  const [write, read] = [new TextEncoder(), new TextDecoder()];
  return (question) => {
    const text = write.encode(JSON.stringify(question));
    const at = room(text.length);
    new Uint8Array(memory.buffer, at, text.length).set(text);
    const where = BigInt.asUintN(64, ask());
    return JSON.parse(read.decode(new Uint8Array(memory.buffer, Number(where >> 32n), Number(where & 0xffffffffn))));
  };
}

/** Returns the engine. If it crashes later, a message appears and the page stops. @returns {Promise<Ask>} */
async function loadEngine() {
  // Exported pages already contain the engine, if they have one.
  if (!recording) await new Promise((done) => document.head.append(el("script", { src: "engine.js", onload: done, onerror: done })));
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

/** Returns the last entry that is valid at a time. @template T @param {[Micros, T][]} list @param {Micros} t @returns {T} */
function last(list, t) {
  return list[Math.max(0, after(list, t, (entry) => entry[0]) - 1)][1];
}

/** Answers requests from a recording, which cannot be changed. @param {Recording} run @returns {Ask} */
function recorded(run) {
  /** @param {EngineRequest} question @returns {EngineReply} */
  const reply = (question) => {
    switch (question.do) {
      case "open":
      case "info":
      case "branch":
        return run.info;
      case "work":
        return { formed: true, known: run.chart.known, done: true, counted: true };
      case "chart":
        return run.chart;
      case "see": {
        const name = question.as == null ? "" : run.info.nodes[question.as].name;
        return last(run.pictures[name] ?? run.pictures[""], question.t);
      }
      case "console":
      case "panel":
        return [];
      case "complete":
        return { line: question.line, all: [] };
      case "library":
        return [];
      case "save":
        return run.text ? { text: run.text, file: `${run.info.name}.toml` } : { error: say("noEngine") };
      default:
        return { error: say("noEngine") };
    }
  };
  return /** @type {Ask} */ (reply);
}
