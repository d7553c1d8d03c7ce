// shop.cjs PORT [REQUESTS] does what shop.py does, in two workers. Each is replaced after so many requests.
const cluster = require("node:cluster");
const { createServer } = require("node:http");
const { open } = require("config-center");

let [port, requests = Infinity] = process.argv.slice(2);
if (cluster.isPrimary) {
  // With the default policy, a connection hangs if it arrives while the last worker leaves.
  if (requests !== Infinity) cluster.schedulingPolicy = cluster.SCHED_NONE;
  cluster.on("exit", () => cluster.fork());
  cluster.fork();
  cluster.fork();
} else {
  open(process.env.APPLICATION).then((config) => {
    const middleware = config.middleware();
    createServer((request, response) => {
      middleware(request, response);
      if (config.value.greeting === "crash") process.kill(process.pid, "SIGKILL");
      response.end(`${process.pid} ${config.value.greeting}`);
      if (--requests === 0) cluster.worker.disconnect();
    }).listen(port, "127.0.0.1");
  });
}
