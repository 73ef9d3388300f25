// A seeded monkey that clicks, double-clicks and types through a lesson, and reports what a slip has
// cost it. The page runs on a clock that only the monkey advances, so a seed gives the same walk.

const MAX_GESTURES = 250;
/** The number of gestures in the exercise before the monkey may go on. */
const PRACTICE = 25;
/** Times in ms: to read a card, between the halves of a double click, and of a held key. */
const [READING, DOUBLE, REPEAT_DELAY, REPEAT] = [1000, 150, 500, 30];
const LINES = ["CLUSTER INFO", "ROLE", "n1> SET k 1", "n2> GET k", "kill n2", "7001> PING", "quorum 2"];

/** Logs each request by which the page answers, goes on or acts. It runs in the page. */
function spy() {
  window.questionOnCard = () => {
    const { blocks = [], progress } = view.frame.card ?? {};
    const asks = blocks.some((block) => block.kind === "choices" || block.is_number);
    return asks ? `stop ${progress[0]}` : null;
  };
  window.requests = [];
  const engine = ask;
  ask = (request) => {
    const { input, line } = request;
    const goesOn = typeof input === "string" || input?.choose != null;
    const answers = goesOn && (input === "enter" || input.choose != null);
    if (request.do === "line" || goesOn) {
      window.requests.push({ line, input, answered: answers ? window.questionOnCard() : null });
    }
    return engine(request);
  };
}

/** Returns what the monkey sees, and the requests since its last look. It runs in the page. */
function look() {
  const targets = (selector) =>
    [...document.querySelectorAll(selector)].flatMap((element) => {
      const { x, y, width, height } = element.getBoundingClientRect();
      const middle = [x + width / 2, y + height / 2];
      return width && element.contains(document.elementFromPoint(...middle)) ? [middle] : [];
    });
  const { card } = view.frame;
  return {
    name: $("list").open ? "" : view.info.name,
    stop: card?.progress[0],
    question: window.questionOnCard(),
    takesKeys: card?.blocks.some(({ kind }) => kind === "field"),
    takesDigits: card?.blocks.some(({ kind }) => /choices|dial/.test(kind)),
    isExercise: view.info.exercise,
    commands: view.info.exercise ? view.info.actions.map(([, line]) => line) : [],
    main: targets("#lesson .main"),
    card: targets("#lesson button"),
    stage: targets("button.actor, #node button, #transport button, #tabs button"),
    node: targets("#node button:enabled"),
    requests: window.requests.splice(0),
  };
}

class Monkey {
  found = [];
  practised = 0;
  counts = { gestures: 0, answers: 0, commands: 0, recoveries: 0 };

  constructor(page, seed) {
    this.page = page;
    this.state = seed;
  }

  pick(list) {
    this.state = (this.state * 48271) % 0x7fffffff;
    return list[Math.floor(this.state / 256) % list.length];
  }

  wait(ms) {
    return this.page.clock.fastForward(ms);
  }

  async read() {
    await this.wait(READING / 2);
    await this.wait(READING / 2);
    return this.page.evaluate(look);
  }

  /** Clicks one of the targets once for each of the browser's counts of clicks. */
  async click(targets, counts) {
    if (!targets.length) return;
    await this.page.mouse.move(...this.pick(targets));
    for (const clickCount of counts) {
      await this.page.mouse.down({ clickCount });
      await this.page.mouse.up({ clickCount });
      await this.wait(DOUBLE);
    }
  }

  async press(...keys) {
    for (const key of keys) {
      await this.page.keyboard.press(key);
      await this.wait(DOUBLE);
    }
  }

  async hold(key) {
    for (let i = 0; i < 6; i++) {
      await this.page.keyboard.down(key);
      await this.wait(i ? REPEAT : REPEAT_DELAY);
    }
    await this.page.keyboard.up(key);
  }

  async type({ takesKeys, takesDigits }) {
    if (takesKeys) return this.press("1");
    this.typed = this.pick(LINES.filter((line) => !takesDigits || /^\D/.test(line)));
    await this.page.keyboard.type(this.typed);
    await this.press("Enter");
  }

  /** Returns the gestures by their names. One that is listed twice is twice as likely. */
  gestures(seen) {
    const everywhere = [
      ["click", () => this.click(seen.main, [1])],
      ["click", () => this.click(seen.card, [1])],
      ["double click", () => this.click(seen.main, [1, 2])],
      ["double click", () => this.click(seen.card, [1, 2])],
      // Some phones count each tap as a first click.
      ["double tap", () => this.click(seen.main, [1, 1])],
      ["Enter", () => this.press("Enter")],
      ["doubled Enter", () => this.press("Enter", "Enter")],
      ["held Enter", () => this.hold("Enter")],
      ["held PageDown", () => this.hold("PageDown")],
      ["typing", () => this.type(seen)],
      ["Space", () => this.press(" ")],
    ];
    const inExercise = [
      ["typing", () => this.type(seen)],
      ["click", () => this.click(seen.stage, [1])],
      ["click", () => this.click(seen.stage, [1])],
      ["double click", () => this.click(seen.stage, [1, 2])],
      ["double click", () => this.click(seen.node, [1, 2])],
      ["Space", () => this.press(" ")],
      ["arrow", () => this.press("ArrowLeft")],
    ];
    const restarts = ["doubled Ctrl-E", () => this.press("Control+e", "Control+e")];
    if (!seen.isExercise) return everywhere;
    if (this.practised++ >= PRACTICE) return [...everywhere, ...inExercise];
    return [...inExercise, inExercise[0], restarts, ["double click", () => this.click(seen.card, [1, 2])]];
  }

  /** Returns whether one undo, or a return to the exercise, brings back these commands. */
  async recovers(commands, seen) {
    await this.press(seen.isExercise ? "Control+z" : "Control+e");
    return hasAll((await this.read()).commands, commands);
  }

  async judge(gesture, before, after) {
    const report = (what) => this.found.push(`${before.name}, stop ${before.stop}, ${gesture}: ${what}`);
    const answered = after.requests.flatMap((request) => request.answered ?? []);
    const lines = after.requests.flatMap((request) => request.line ?? []);
    this.counts.answers += answered.length;
    this.counts.commands += lines.length;
    if (answered.some((question, i) => i > 0 || question !== before.question)) {
      report("an unseen question was answered");
    }
    if (this.typed && answered.length) report("a command answered the question");
    if (this.typed && lines.join() !== this.typed) report("the line did not reach the console");
    if (gesture === "double click" && after.requests.length > 1) report("it counted twice");
    if (gesture === "Space" && lines.length) report("it pressed a button again");
    if (after.name !== before.name || hasAll(after.commands, before.commands)) return;
    // A learner who goes on has finished with the exercise.
    if (after.stop > before.stop) return;
    if (await this.recovers(before.commands, after)) this.counts.recoveries++;
    else report("commands were lost");
  }

  async walk() {
    let before = await this.read();
    const { name } = before;
    while (before.name === name && this.counts.gestures++ < MAX_GESTURES) {
      const [gesture, does] = this.pick(this.gestures(before));
      this.typed = "";
      await does();
      await this.judge(gesture, before, await this.read());
      before = await this.page.evaluate(look);
    }
  }
}

const hasAll = (commands, wanted) => wanted.every((line, i) => commands[i] === line);

/** Lets a monkey use the lesson of an open page. Returns its findings, and what it has done. */
export async function letMonkeyLoose(page, seed) {
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(60_000);
  await page.evaluate(spy);
  const monkey = new Monkey(page, seed);
  await monkey.walk();
  return monkey;
}
