// A node's sentences also serve the command line, and some name a command. The console has buttons for most of these,
// so it says what to do without the command. One stays if the console cannot do what it does.
const command =
  "config-center (?:change|rollback|delete|history|diff|instances|secret encrypt|team list|notify|key delete|" +
  "draft publish|publish --dry-run|cluster status|app add|app set \\S+ --(?:team|config))(?: [!-'*+\\--:<-~]*[\\w}])*";

// The first rules are for single sentences. COMMAND stands for a command with its arguments.
const rules = (
  [
    ["To give it to them in steps: COMMAND", "To give it to them in steps, delete the config instead"],
    ["如需分批发布：COMMAND", "如需分批发布，请改为删除该配置"],
    ["run COMMAND", "resume it"],
    ["请运行 COMMAND", "请继续该变更"],
    ["or use COMMAND", "or encrypt the value"],
    ["或使用 COMMAND", "或加密该值"],
    ["as config-center secret encrypt prints it", "as it was created"],
    ["按 COMMAND 输出的原样", "按原样"],
    [': repeat the request with "Idempotency-Key: \\S+ so that it is made only once', ""],
    ["：请带上“Idempotency-Key: \\S+”重复该请求，以确保只执行一次", ""],
    [" \\((?:to see why: )?COMMAND\\)|; see COMMAND", ""],
    ["（[^（）]*COMMAND[^（）]*）|；请查看 COMMAND", ""],
    ["config-center change show(?: \\S+)? lists", "the page of the change lists"],
    ["config-center history \\S+ lists", "its history lists"],
    ["COMMAND 会列出", "变更页面会列出"],
    ["\\bto ([^:;.]+): COMMAND", "you can $1"],
    ["\\bTo ([^:;.]+): COMMAND", "You can $1"],
    ["(?:如需|如仍要)([^：；。]+)：COMMAND", "可以$1"],
    ["(回滚|重试|撤回)命令：COMMAND", "可以$1该变更"],
    [",? with COMMAND|: COMMAND", ""],
    ["(?:用|执行) COMMAND 来?|：COMMAND", ""],
  ] as const
).map(([pattern, replacement]) => [new RegExp(pattern.replaceAll("COMMAND", command), "g"), replacement] as const);

// Returns a node's message, in either language, without the commands that the console has no need of.
export const withoutCommands = (message: string) =>
  rules.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message);
