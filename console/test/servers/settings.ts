// The tests of this directory need other servers. A Python test of the release tier starts those, and then runs one file
// with tests/harness/browser.py.
const read = (name: string) => JSON.parse(process.env[name] as string) as Record<string, string>;

// The environment variables with which a node uses the servers.
export const settings = read("NODE_SETTINGS");

// What else the test must know about the servers.
export const facts = read("SERVER_FACTS");
