/** Starts a cluster of three masters with a replica each. */
export function cluster(options?: Options): Promise<Deployment>;
/** Starts a master with two replicas, watched by three sentinels. */
export function sentinel(options?: Options): Promise<Deployment>;
/** Starts a standalone server. */
export function server(options?: Options): Promise<Deployment>;
/** Starts the deployment of a scenario file, or one that the options describe. */
export function deploy(options: Options & { file?: string }): Promise<Deployment>;

/**
 * Options of `slotscope serve`, such as `{ masters: 5, maintenance: true, config: { appendonly: "yes" } }`.
 * An array repeats an option, and an object gives it each entry as NAME=VALUE.
 */
export type Options = Record<string, string | number | boolean | string[] | Record<string, string | number | boolean>>;

export interface Address {
    host: string;
    port: number;
}

/** A simulated deployment. The program `slotscope` on PATH runs it until `close` is called or this process exits. */
export interface Deployment {
    /** The port of the first node, on 127.0.0.1. */
    readonly port: number;
    /** The port for commands to the simulator. */
    readonly control: number;
    /** The address of each node, such as `127.0.0.1:7000`, by name. */
    readonly nodes: Record<string, string>;
    readonly sentinels: Address[];
    address(node: string): Address;
    /** Kills nodes, like `kill -9`. */
    kill(...nodes: string[]): Promise<void>;
    /** Starts nodes again, with the data on their disks. */
    start(...nodes: string[]): Promise<void>;
    /** Freezes the processes of nodes. Their connections stay open. */
    pause(...nodes: string[]): Promise<void>;
    resume(...nodes: string[]): Promise<void>;
    /** Disconnects nodes from the network. */
    cut(...nodes: string[]): Promise<void>;
    heal(...nodes: string[]): Promise<void>;
    /** Advances simulated time immediately, by a duration such as `30s` or `250ms`. */
    step(time: string): Promise<void>;
    /**
     * Returns the name of the master that owns a key. Without a cluster, leave out the key.
     * A failed master is the owner until it has been replaced.
     */
    masterOf(key?: string): Promise<string>;
    /**
     * Advances time until clients can find a new master, and returns its name. Only failovers since the last `kill`, `pause`,
     * `cut` or `waitForFailover` count. Rejects if there is none within `timeout` of simulated time, by default `10m`.
     */
    waitForFailover(timeout?: string): Promise<string>;
    /** Sends any command to the simulator and returns its reply. `order("help")` lists all commands. */
    order(...words: (string | number)[]): Promise<unknown>;
    close(): Promise<void>;
}
