// Starts `slotscope play --browser`, as the engine of the page.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** Returns the process and its address. It keeps the progress below `state`, and ends with us. */
export async function serve(program, state, words = []) {
  const env = { ...process.env, BROWSER: "true", LC_ALL: "C.UTF-8", XDG_STATE_HOME: state };
  const stdio = ["ignore", "pipe", "inherit"];
  const child = spawn(program, ["play", "--browser", ...words], { env, stdio });
  process.on("exit", () => child.kill());
  for await (const line of createInterface(child.stdout)) {
    if (line.startsWith("http://")) return { child, address: line };
  }
  throw new Error("the program has printed no address");
}
