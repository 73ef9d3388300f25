/** Requests of the page to the engine, and its replies. Times are microseconds since the deployment was formed. */

type Micros = number;
/** Index in `Info.nodes`. */
type NodeIndex = number;

/** The parameters and the reply of each request. */
interface Requests {
  open: [{ name?: string; text?: string; seed?: number; model?: number; set: string[] }, Info];
  library: [{}, LibraryEntry[]];
  info: [{}, Info];
  work: [{ events: number }, Work];
  chart: [{}, Chart];
  see: [{ t: Micros; as?: NodeIndex }, Picture];
  line: [{ t: Micros; line: string; node?: NodeIndex }, LineResult];
  complete: [{ line: string }, { line?: string; all?: string[] }];
  console: [{ t: Micros }, ConsoleLine[]];
  panel: [{ panel: string; t: Micros; node: NodeIndex; as?: NodeIndex }, PanelLine[]];
  branch: [{ branch: number }, Info];
  totals: [{ t: Micros }, Totals[]];
  save: [{}, { text: string; file: string; error?: string }];
  exercise: [{}, Info];
  answer: [{ question: number; given?: number | null }, Reply];
  check: [{ t: Micros }, Verdicts];
  /** The reply is null after the last step. */
  solve: [{ step: number }, { t: Micros; line: string; info: Info; error?: string } | null];
  digest: [{}, { digest: string; events: number; ok: boolean }];
}

type RequestOf<Kind extends keyof Requests> = { do: Kind; lang?: string } & Requests[Kind][0];
type EngineRequest = { [Kind in keyof Requests]: RequestOf<Kind> }[keyof Requests];
type EngineReply = Requests[keyof Requests][1] | { error: string };
type Ask = <Kind extends keyof Requests>(question: RequestOf<Kind>) => Requests[Kind][1];

/** The exports of the engine's WebAssembly module. */
type EngineExports = { memory: WebAssembly.Memory; room(length: number): number; ask(): bigint };

/** The effect of a line of the console. Only one field is present. */
interface LineResult {
  info?: Info;
  go?: Micros;
  slot?: number;
  save?: string;
  print?: string;
  error?: string;
}

/** Time, whether the user typed the line, and its text. */
type ConsoleLine = [Micros, boolean, string];

interface Info {
  name: string;
  title: string;
  lang: "en" | "zh";
  seed: number;
  /** Version of the engine's model. */
  model: number;
  /** Why the run may differ from the saved one. */
  warning: string | null;
  end: Micros;
  cluster: boolean;
  nodes: { name: string; at: string; sentinel: boolean }[];
  clients: string[];
  settings: Record<string, number | null>;
  exercise: boolean;
  lesson: Lesson | null;
  branches: { name: string; parted: Micros | null; parent: number | null }[];
  /** Index of the current branch. */
  current: number;
  /** Panels that consist of text: name, title, description. */
  panels: [string, string, string][];
  /** The user's actions in the current branch, as lines of the console. */
  actions: [Micros, string][];
  error?: string;
}

interface Work { formed: boolean; known: Micros; done: boolean; counted: boolean; error?: string }

interface NodeView {
  name: string;
  role: "master" | "replica" | "sentinel" | "unknown";
  master: string | null;
  process: "up" | "busy" | "paused" | "starting" | "stopped" | "off";
  /** `process` in the language of the page. */
  does: string;
  opinion: "ok" | "handshake" | "PFAIL" | "FAIL" | "unknown";
  doubts: number;
  /** The nodes that suspect it. */
  doubters: NodeIndex[];
  /** Time until another node suspects it, if one is waiting for its answer. */
  patience: Micros | null;
  slots: number;
  epoch: number;
  lag: number | null;
  link: boolean | null;
}

interface Writes { acked: number; lost: number; refused: number; unknown: number; unserved: number }

interface Picture {
  /** Whether the observer is running. */
  runs: boolean;
  nodes: NodeView[];
  /** First slot, last slot, owner and state. */
  slots: [number, number, NodeIndex | null, "served" | "suspected" | "failed" | "unassigned"][];
  health: "healthy" | "degraded" | "unhealthy";
  issues: string[];
  epoch: number;
  /** Broken links, from one host to another. Clients have the indices after the nodes. */
  cuts: [NodeIndex, NodeIndex][];
  clients: ({ acked: number; refused: number; unknown: number } | null)[];
  writes: Writes | null;
}

interface RunEvent {
  /** Index in the trace. `cause` refers to it. */
  i: number;
  t: Micros;
  host: NodeIndex;
  who: string;
  text: string;
  kind: string;
  big: boolean;
  cause: number | null;
  says: boolean;
}

/** An entry in the list of events. `more` is the number of similar events that it replaces. */
type Headline = RunEvent & { more?: number };

/** From, to, kind, sent, read. */
type Flight = [NodeIndex, NodeIndex, string, Micros | null, Micros | null];
/** Time, client, slot, and whether the write was acknowledged. */
type Write = [Micros, number, number, 0 | 1];

interface Failover {
  of: string;
  by: string | null;
  began: Micros;
  outage: Micros | null;
  /** Name, start, end, description, and the name in English. */
  phases: [string, Micros, Micros, string, string][];
  /** Voter, candidate, time, and whether the vote was granted. */
  votes: [NodeIndex, NodeIndex, Micros, boolean][];
}

interface Chart {
  known: Micros;
  lanes: { states: [Micros, string][]; marks: [Micros, string][] }[];
  events: RunEvent[];
  failovers: Failover[];
  flights: Flight[];
  writes: Write[];
}

interface Totals {
  name: string;
  writes: Writes | null;
  outage: Micros | null;
  takeovers: { t: Micros; from: string; by: string }[];
}

interface Lesson {
  order: number;
  title: string;
  goal: string;
  says: { t: Micros; text: string; reads: Micros; node: NodeIndex | null; panel: string | null; speed: [number, number] | null }[];
  questions: { t: Micros; until: Micros; question: string; choices: string[] | null; unit: string | null; near: string | null }[];
  task: string;
  hints: string[];
  solution: number;
  summary: string;
  versions: string | null;
  commands: string[];
  terms: [string, string][];
}

/** An entry of the list of scenarios. */
interface LibraryEntry { name: string; title: string; lesson: number | null }

interface Reply { right: boolean; close: boolean; truth: string | null; given: string | null; because: string; seen: string[]; error?: string }
interface Verdicts { ok: boolean; verdicts: { ok: boolean; t: Micros; text: string; seen: string }[]; changed: [string, string, string][]; error?: string }

/** A line of a panel, in pieces of text with their ink. */
type PanelLine = [string, string][];

/** A recorded run that is part of the page. */
interface Recording {
  info: Info;
  chart: Chart;
  /** What each observer sees ("" is the truth), with the time from which it is valid. */
  pictures: Record<string, [Micros, Picture][]>;
  /** The text of the scenario, unless it is a built-in one. */
  text: string | null;
}

interface Window {
  /** The engine from `book/engine.sh`, compressed, in base64. */
  SLOTSCOPE_ENGINE?: string;
  /** The run that opens by itself, in English and Chinese. It contains only the first picture. */
  SLOTSCOPE_FIRST: Omit<Recording, "chart">[];
}
