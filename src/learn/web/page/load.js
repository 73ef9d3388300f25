"use strict";
// Requests are answered by the program that serves the page, by the engine in WebAssembly, or by a
// recording in the page. All have the same interface.

/** The recorded run in an exported page. */
const recording = document.getElementById("recording");

/** The address of the program, if the page comes from `slotscope play --browser`. */
const program = window.SLOTSCOPE_IS_SERVED ? new URL(".", location.href).href : null;

/** Unpacks compressed data in base64. @param {string} packed @param {CompressionFormat} format */
async function unpack(packed, format) {
  const { body } = await fetch(`data:;base64,${packed}`);
  return new Response(body?.pipeThrough(new DecompressionStream(format)), {
    headers: { "Content-Type": "application/wasm" },
  });
}

/** @param {string} address @param {() => void} onLost @returns {Promise<Ask>} */
async function connectToProgram(address, onLost) {
  const run = `${address}runs/${crypto.randomUUID()}`;
  // The program keeps the run as long as this socket is open.
  const socket = new WebSocket(run.replace("http", "ws"));
  await new Promise((done) => (socket.onopen = socket.onclose = done));
  socket.onclose = onLost;
  const TOO_LARGE = 413;
  return (question) => {
    // It waits for the reply, so that no input comes between a request and its effect on the page.
    const request = new XMLHttpRequest();
    request.open("POST", run, false);
    request.send(JSON.stringify(question));
    if (request.status === TOO_LARGE) return { error: request.responseText };
    if (request.status !== 200) throw new Error(request.responseText);
    return JSON.parse(request.responseText);
  };
}

/** @param {WebAssembly.Module} module @returns {Promise<Ask>} */
async function connectToModule(module) {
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

async function loadModule() {
  // Exported pages already contain the engine, if they have one.
  if (!recording)
    await new Promise((done) =>
      document.head.append(el("script", { src: "engine.js", onload: done, onerror: done })),
    );
  if (!window.SLOTSCOPE_ENGINE) throw new Error("no engine");
  return WebAssembly.compileStreaming(unpack(window.SLOTSCOPE_ENGINE, "gzip"));
}

/**
 * Returns the engine. If it fails later, a message appears and the page stops.
 * @returns {Promise<Ask>}
 */
async function loadEngine() {
  // The failure of a request tells whether the program has ended.
  const onLost = () => {
    try {
      engine({ do: "finished" });
    } catch (error) {
      halt(error);
    }
  };
  const engine = await (program
    ? connectToProgram(program, onLost)
    : connectToModule(await loadModule()));
  return (question) => {
    try {
      return engine({ lang: ["en", "zh"][lang], ...question });
    } catch (error) {
      halt(error);
      throw error;
    }
  };
}

/** Stops the page, and says why. @param {unknown} error */
function halt(error) {
  if (!program) note(say("broke"), true);
  else if (error instanceof DOMException) note(say("ended"), true);
  else note(/** @type {Error} */ (error).message, true);
  document.body.dataset.broken = "yes";
}

// A page that returns from the browser's history has lost its run, but its address has the moment.
addEventListener("pageshow", ({ persisted }) => persisted && program && location.reload());

/** Returns a recorded frame with a list in place of its own figure. @param {Frame} frame @param {string} figure */
function withFigure(frame, figure) {
  const list = frame.stage[`list ${figure}`];
  return list ? { ...frame, stage: { ...frame.stage, list, lens: null, timeline: null } } : frame;
}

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
  /** @param {EngineRequest} question @returns {EngineReply} */
  const reply = (question) => {
    switch (question.do) {
      case "open":
      case "info":
        return run.info;
      case "work":
        return { formed: true, known: run.info.end, done: true };
      case "see": {
        // Playback stops at the first frame of a failover, and at a question.
        const [first, ...passed] = run.frames.slice(
          countAt(question.since ?? question.t) - 1,
          countAt(question.t),
        );
        const stop = passed.find((frame) => frame.isQuestion || (frame.pace && !first.pace));
        return withFigure(stop ?? passed.at(-1) ?? first, question.figure);
      }
      case "moment": {
        const { t, isBack } = question;
        const moments = run.moments ?? [];
        if (isBack) return moments.findLast((at) => at < t) ?? 0;
        return moments.find((at) => at > t) ?? run.info.end;
      }
      case "complete":
        return { line: question.line, all: [] };
      default:
        return { error: say("noEngine") };
    }
  };
  return /** @type {Ask} */ (reply);
}
