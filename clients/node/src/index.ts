export { open } from "./client.js";
export type { Config, ConfigOptions, ListenerOptions, Middleware, Snapshot, Values } from "./config.js";
export type { Frozen, Schema } from "./decode.js";
export { ConfigError } from "./error.js";
export { Fake, type FakeOptions } from "./fake.js";
export type { Logger } from "./log.js";
export type { Options } from "./settings.js";
export type { Format } from "./values.js";
