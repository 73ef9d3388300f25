/** Requests of the page to the engine, and its replies. Times are microseconds since the deployment was formed. */

type Micros = number;
/** Index in `Info.nodes`. */
type NodeIndex = number;

/** The parameters and the reply of each request. */
interface Requests {
  open: [{ name?: string; text?: string; seed?: number; model?: number; set: string[]; sweep: string[] }, Info];
  library: [{}, LibraryEntry[]];
  /** The reply has positions in the library, the best match first. */
  search: [{ query: string }, number[]];
  /** The lessons that were finished, here or in the terminal. Only the program answers it. */
  finished: [{}, string[]];
  info: [{}, Info];
  work: [{ events: number }, Work];
  /** With `since`, the frame may be earlier than `t`, where a command begins a failover or a question is asked. */
  see: [{ t: Micros; since?: Micros; node?: NodeIndex; as?: number; speed: Speed | null; room: FigureRoom | null; failover?: number; stoppedFor?: number; figure: string; row: number | null; search: string }, Frame];
  /** The next moment that matters, or the previous one. */
  moment: [{ t: Micros; isBack: boolean }, Micros];
  line: [{ t: Micros; line: string; node?: NodeIndex }, LineResult];
  /** Closes the advice. The line `advise` asks for it. */
  dismiss: [{}, {}];
  /** Highlights a row of the menu, spends events on its reruns, or closes it. */
  menu: [{ row?: number; events?: number; close?: boolean }, Menu | null];
  complete: [{ line: string }, { line: string; all: string[] }];
  console: [{ t: Micros }, ConsoleLine[]];
  branch: [{ branch: number }, Info];
  /** Opens a comparison. Until it is closed, `work` and `moment` concern both of its runs. */
  compare: [{ branch?: number }, Info];
  seeBoth: [{ t: Micros; room: FigureRoom | null }, Comparison];
  openCompared: [{ place: number; t: Micros }, Info];
  save: [{}, { text: string; file: string; error?: string }];
  /** `attempts` is the text of the stored attempts. The program uses its own. */
  teach: [{ t?: Micros; stop?: number; picture?: boolean; exercise?: boolean; attempt?: Attempt; attempts?: string; isSeedDrawn?: boolean }, Move];
  /** `unsaved` says why the program could not save the progress. */
  keep: [{ t: Micros; attempts?: string }, { attempt: Attempt; attempts?: string; hasPassed: boolean; unsaved?: string }];
  press: [{ input: Input | null; t: Micros }, Move];
  digest: [{}, { digest: string; events: number; ok: boolean }];
}

type RequestOf<Kind extends keyof Requests> = { do: Kind; lang?: string } & Requests[Kind][0];
type EngineRequest = { [Kind in keyof Requests]: RequestOf<Kind> }[keyof Requests];
type EngineReply = Requests[keyof Requests][1] | { error: string };
type Ask = <Kind extends keyof Requests>(question: RequestOf<Kind>) => Requests[Kind][1];

/** The exports of the engine's WebAssembly module. */
type EngineExports = { memory: WebAssembly.Memory; room(length: number): number; ask(): bigint };

/** The effect of a line of the console. */
interface LineResult {
  info?: Info;
  note?: string | null;
  /** If the line has added a node: the scenario that has it. */
  added?: { text: string };
  /** The beginning of a line that ended with a backslash, which returns to the prompt. */
  unfinished?: string;
  undo?: boolean;
  /** Whether to list the lessons. */
  lessons?: boolean;
  /** The built-in scenario to open. */
  open?: string;
  switchLanguage?: boolean;
  /** When the command has finished. */
  done?: Micros;
  go?: Micros;
  /** The node that the console is now connected to. */
  select?: NodeIndex;
  save?: string;
  print?: string;
  /** The line that has printed it, without its passwords. */
  typed?: string;
  /** Whether the frames now have a menu. */
  menu?: boolean;
  /** The reader's run is now compared with one that has the same faults and one change. */
  compared?: Info;
  /** The reader's own run is back. */
  own?: Info;
  error?: string;
}

/** Whether the user typed the line, and its text. */
type ConsoleLine = [boolean, string];

interface Info {
  name: string;
  title: string;
  lang: "en" | "zh";
  seed: number;
  /** Version of the engine's model. */
  model: number;
  /** Why the run may differ from the saved one. */
  warning: string | null;
  /** The text and settings of `open`, or of a review's changed run, with stand-ins for passwords. */
  link?: { text: string | null; set: string[]; sweep?: string[] };
  /** While a comparison is open: the user's actions in both runs, and their indices if they are branches. */
  compared: { actions: [Micros, string][][]; branches: number[] | null } | null;
  /** Whether this is the first (0) or the second run (1) of a sweep or a review. */
  place: number | null;
  end: Micros;
  cluster: boolean;
  sentinels: boolean;
  nodes: string[];
  clients: string[];
  /** The seed and the changed settings. */
  changes: Span[];
  /** The name of each figure, and the word on its tab. */
  figures: [string, string][];
  /** Whether the scenario itself changes the deployment. */
  hasFaults: boolean;
  /** The title, if the scenario is a lesson. */
  lesson: Phrase | null;
  /** Whether the seed decides which exercise the learner gets. */
  drawsIncident?: true;
  /** The lesson's terms and their meanings. */
  terms: [string, string][] | null;
  /** The names of the built-in lessons, in order. */
  lessons: string[];
  /** Whether the lesson has been started. */
  teaches: boolean;
  exercise: boolean;
  /** Whether the page shows only what the learner has asked a node. */
  blind: boolean;
  branches: BranchInfo[];
  /** Index of the current branch. */
  current: number;
  /** The user's actions in the current branch, as lines of the console. */
  actions: [Micros, string][];
  error?: string;
}

/** The name is empty for the original run. */
interface BranchInfo { name: string; parted: Micros | null; parent: number | null }

/** A run gets a later `end` if its failover or a command is still under way. */
interface Work { formed: boolean; known: Micros; done: boolean; end?: Micros; error?: string }

/** A fraction of real time. */
type Speed = [number, number];

/** One moment of the run. */
interface Frame {
  t: Micros;
  stage: Stage;
  /** What the text points at, as the lesson writes it. Tests look for it on the screen. */
  points: string[];
  /** In a failover: the speed that holds until its next event. */
  pace: { speed: Speed; until: Micros } | null;
  /** The node that gets a command which names none. */
  promptNode: NodeIndex;
  card: Card | null;
  /** What is going on. Empty in a lesson. */
  guide: Span[];
  /** Whether the guide has a question of the scenario, or its answer. Playback pauses there. */
  isQuestion: boolean;
  situation: "calm" | "stuck" | "";
  /** The name of the lesson about what has just happened. */
  lesson: string | null;
  /** Whether the page offers to rehearse remedies. */
  hasTrouble: boolean;
  /** Whether asking for this moment again will add to the frame. */
  isUnfinished: boolean;
  /** The advice that the reader has asked for, until it expires. */
  advice: AdviceEntry[] | null;
  coach: Coach;
  /** The buttons of the selected node, with their lines for the console. */
  actions: { label: string; line: string; isEnabled: boolean }[];
}

interface Coach {
  /** Announces a challenge, in the first frame in which it is reached. */
  news: string | null;
  /** The number of challenges that are reached, and of all. */
  score: [number, number] | null;
  offersReview: boolean;
  isReplaying: boolean;
  menu: Menu | null;
}

/** The challenges, or the changes that would have helped. */
interface Menu {
  title: string;
  intro: string;
  /** Of the reruns, in thousandths. */
  progress: number | null;
  rows: { text: string; summary: string; is_ticked: boolean }[];
  chosen: number;
  /** The paragraphs about the chosen row, and what can be done with it. */
  details: Span[];
  pick: { label: string; line: string } | null;
}

/** A sentence of the advice, or a step of its plan. */
interface AdviceEntry {
  part: "sentence" | "finding" | "done" | "next" | "later";
  text: string;
  ink: Ink;
  /** The line for the console that takes the next step. */
  line: string | null;
}

// ---- the stage, which src/learn/player/stage/parts.rs documents --------------------------------------

/** The name of a colour, such as `warn`, or `node2` for that of a shard. */
type Ink = string;
interface Span { text: string; ink: Ink }
interface Phrase { forms: string[]; ink: Ink }

interface Stage {
  status: Span[];
  titles: Record<"slots" | "sentinels" | "servers", PartTitle | null>;
  maps: SlotMap[];
  writes: LandedWrite[];
  clients: Actor[];
  shards: Actor[][];
  sentinels: Actor[];
  /** What a small screen shows in place of the cards, if there are many. */
  wall: Wall | null;
  mesh: { a: number; b: number; lit: boolean }[];
  packets: Packet[];
  arrows: Arrow[];
  figures: Figure[];
  lens: SlotLens | null;
  timeline: TimeFigure | null;
  list: ListFigure | null;
  transcript: Exchange[];
  bar: RunBar;
  /** A recording has the lists of some figures, such as "list events". */
  [recorded: `list ${string}`]: ListFigure | undefined;
}

interface RunBar {
  from: Micros;
  to: Micros;
  startLabel: string;
  endLabel: string;
  stretches: { from: Micros; to: Micros; ink: Ink }[];
  marks: BarMark[];
}
interface BarMark { at: Micros; label: Phrase }

interface ListFigure {
  name: string;
  note: Phrase;
  headings: Span[][];
  rows: ListRow[];
  above: number;
  below: number;
  selected: number | null;
  previous: number | null;
  next: number | null;
  caption: Span[];
}
interface ListRow { id: number; at: Micros | null; time: string; thread: "first" | "cause" | "passing" | "effect" | null; cells: Span[][] }

interface PartTitle { name: string; note: Phrase }
type Fill = "served" | "unserved" | "stale" | "unassigned" | "unknown";
interface SlotMap { title: string; ranges: SlotRange[]; marks: SlotMark[]; lit: boolean }
interface SlotRange { first: number; last: number; fill: Fill; owner: Span }
interface SlotMark { slot: number; label: Phrase; lit: boolean }
interface LandedWrite { map: number; slot: number; failed: boolean }
interface SlotLens { name: string; title: Phrase | null; slot: number; cells: LensCell[]; parts: { holder: Span; keys: string[] }[]; believer: string }
interface LensCell { slot: number; owner: Span; fill: Fill; believed: Span | null }
interface Wall { sides: number[][]; label: Phrase; lit: boolean }

interface Actor {
  host: number;
  /** For a stack of alike nodes, `host` is the first, and `name` this number. */
  count: number;
  name: string;
  sign: string;
  role: string;
  address: string;
  zone: string;
  ink: Ink;
  isSolid: boolean;
  lines: Phrase[];
  timer: number | null;
  foot: Phrase | null;
  mark: Phrase | null;
  side: Phrase | null;
  lit: boolean;
}

interface Packet { from: number; to: number; row: number; label: string; way: number }

interface Arrow {
  from: number;
  to: number;
  kind: "link" | "replication" | "cut" | "message";
  label: string;
  ink: Ink;
  broken: boolean;
  way: number | null;
  lit: boolean;
}

interface Figure { rows: FigureRow[]; shape: "rows" | "side-by-side" | "table"; lit: boolean }
interface FigureRow { label: string; gauge: Segment[] | null; text: Span[] }
interface Segment { length: number; texture: "solid" | "hatched"; ink: Ink }

/** The room for the timeline. All its positions are columns of text. */
interface FigureRoom { columns: number; lanes: number }

interface TimeFigure {
  name: string;
  title: Phrase | null;
  tally: Phrase | null;
  isTallyLit: boolean;
  choice: [number, number] | null;
  gutter: number;
  width: number;
  scaleName: string;
  phases: PhaseColumn[];
  ticks: { x: number; isTime: boolean; label: Span }[];
  lanes: Lane[];
  messages: { x: number; from: number; to: number; label: Span }[];
  now: number | null;
  missing: string | null;
  lit: boolean;
}

interface PhaseColumn { from: number; to: number; name: string; took: string; tookInk: Ink; rule: string; trueFrom: number; trueTo: number; trueLabel: string; lit: boolean }
interface Lane { name: [Span, Span]; spans: LaneSpan[]; lit: boolean }
interface LaneSpan { from: number; to: number; label: string; meaning: string; tone: Tone }
type Tone = "calm" | "active" | "doubt" | "harm" | { owner: Ink };

interface Exchange { command: string; reply: (Span & { lit: boolean })[]; lit: boolean }

// ---- lessons, which src/learn/player/path/card.rs documents ------------------------------------------

/** What the learner has done in a lesson. Only the engine looks inside. */
type Attempt = object;

type Input =
  | "enter" | "back" | "skip" | "check" | "hint" | "handin" | "exercise" | "core" | "save" | "undo"
  | "restart"
  | { highlight: number } | { choose: number } | { type: string } | { turn: number };

interface Card {
  heading: string;
  progress: [number, number];
  blocks: Block[];
  buttons: { input: Input; label: string }[];
  has_console: boolean;
  /** The result of an exam, as a JSON file. */
  report: { stem: string; text: string } | null;
}

interface Piece { text: string; is_code: boolean }
type Block =
  | { kind: "text"; pieces: Piece[]; ink: Ink }
  | { kind: "aside"; pieces: Piece[] }
  | { kind: "verdict"; ok: boolean; pieces: Piece[] }
  | { kind: "code"; lines: Span[] }
  | { kind: "choices"; choices: { pieces: Piece[]; has_failed: boolean }[]; highlighted: number }
  | { kind: "field"; text: string; is_number: boolean; after: string }
  | { kind: "dial"; label: string; values: string[]; chosen: number };
type BlockOf<Kind> = Extract<Block, { kind: Kind }>;

/** Where a lesson is after an input. If it has moved, the page plays from `from` to `to`. */
interface Move {
  info: Info;
  isNewRun: boolean;
  hasMoved: boolean;
  from: Micros;
  to: Micros;
  /** The figure that the text is about. */
  figure: string;
  leastSpeed: number;
  /** The speed that the lesson sets. */
  speed: Speed | null;
  hasPassed: boolean;
  isFinished: boolean;
  /** The name of the next lesson. */
  next: string | null;
  /** After an undo in an exercise, it says how to redo the command. */
  note: string | null;
  error?: string;
}

/** Where playback stops, how fast it gets there, and what happens then. */
interface Goal { to: Micros; leastSpeed: number; speed?: Speed | null; then?: () => void }

// ---- two runs, which src/learn/player/comparison/frame.rs documents ----------------------------------

interface Comparison {
  note: string;
  now: Micros;
  runs: ComparedRun[];
  table: ResultTable | null;
  caption: Span[];
  bar: RunBar | null;
  /** Where playback ends, unless the runs are sandboxes. */
  stop: Micros | null;
  /** How far the arrow keys move. */
  step: Micros;
  speed: Speed;
}

interface ComparedRun { name: Phrase; headline: Phrase; mapsName: string; maps: SlotMap[]; writes: LandedWrite[]; figure: TimeFigure }
interface ResultTable { title: string; columns: string[]; rows: { name: Phrase; cells: Span[] }[] }

// ---- scenarios and links -----------------------------------------------------------------------

/** An entry of the list of scenarios. `section` is a section of the textbook. */
interface LibraryEntry {
  name: string; group: string; isListed: boolean; title: string; lesson: number | null; section: string | null;
  /** For a lesson of the core path, the line that explains its star. */
  core: string | null;
}

/** The parts of an address. book/src/browser.md describes them. */
interface Link {
  name?: string;
  text?: string;
  seed?: number;
  model?: number;
  set: string[];
  actions: [Micros, string][];
  t: Micros;
  as: string;
  node: string;
  figure: string;
  /** The settings of two runs. They are compared, unless `opened` is 1 or 2. */
  sweep: string[];
  opened?: number;
  /** The line that compares the run with a change of its review. */
  review: [Micros, string] | null;
  /** The actions in the second of two compared runs. */
  secondActions: [Micros, string][];
  lesson: boolean;
  stop?: number;
  /** The index of the value that the dial of a lesson is turned to. */
  dial?: number;
  picture?: boolean;
  exercise: boolean;
  /** Whether the scenario in the address cannot be read. */
  broken?: boolean;
}

/** A recorded run that is part of the page. */
interface Recording {
  info: Info;
  frames: Frame[];
  moments?: Micros[];
  /** The settings that were changed on the command line. */
  set: string[];
  /** The text of the scenario, unless it is a built-in one. */
  text: string | null;
}

interface Window {
  /** The engine from `src/learn/web/engine.sh`, compressed, in base64. */
  SLOTSCOPE_ENGINE?: string;
  /** Whether the page comes from `slotscope play --browser`. */
  SLOTSCOPE_IS_SERVED?: boolean;
  /** The run that opens by itself, in English and Chinese. It contains only the first frame. */
  SLOTSCOPE_FIRST: Recording[];
}
