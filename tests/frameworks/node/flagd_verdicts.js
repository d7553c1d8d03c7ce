// Prints what the evaluator of flagd's provider does with each JSON document of tests/data/flagd.toml.
const { readFileSync } = require("node:fs");
const { FlagdCore } = require("@openfeature/flagd-core");

function verdict(content) {
  const flags = new FlagdCore();
  try {
    flags.setConfigurations(content);
  } catch {
    return "rejects";
  }
  const fails = (plan) => {
    const user = { targetingKey: "user-1", plan, version: "1.2.3", email: "a@example.com" };
    return [...flags.getFlags().values()].some((flag) => flag.evaluate(user).errorCode);
  };
  return ["free", "gold"].some(fails) ? "fails" : "ok";
}

const cases = JSON.parse(readFileSync(process.argv[2], "utf8"));
console.log("value", JSON.stringify(Object.fromEntries(cases.map(({ name, content }) => [name, verdict(content)]))));
