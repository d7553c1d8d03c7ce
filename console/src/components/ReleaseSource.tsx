import { Anchor } from "@mantine/core";

import type { Schemas } from "../api/client";
import { defineMessages, useMessages } from "../i18n";

const messages = defineMessages("source", {
  en: {
    git: "from Git",
    pipeline: "from a pipeline",
    run: "pipeline run",
    run_by: "run by {{name}}",
    verified: "Verified by the job’s signed token",
    stated: "Reported by the client",
  },
  zh: {
    git: "来自 Git",
    pipeline: "来自流水线",
    run: "运行记录",
    run_by: "{{name}} 触发的运行",
    verified: "取自作业的签名令牌",
    stated: "由客户端声明",
  },
});

// A client can state any text, such as javascript:….
function WebLink({ url, children }: { url: string; children: string }) {
  if (!/^https?:\/\//.test(url)) return <span title={url}>{children}</span>;
  return (
    <Anchor href={url} title={url} target="_blank" rel="noreferrer" inherit underline="always">
      {children}
    </Anchor>
  );
}

// The repository, commit and run that a content comes from. It has links, unless it is within a button.
export function ReleaseSource({ source, plain }: { source: Schemas["ReleaseSource"]; plain?: boolean }) {
  const t = useMessages(messages);
  const { repository = "", commit, run, user } = source;
  const name = [repository.split(/[/:]/).slice(-2).join("/"), commit?.slice(0, 7)].filter(Boolean).join("@");
  const link = (url: string, text: string) => (plain ? text : <WebLink url={url}>{text}</WebLink>);
  return (
    <span title={t(source.verified ? "verified" : "stated")}>
      {t(name ? "git" : "pipeline")} {name && link(commit ? `${repository}/commit/${commit}` : repository, name)}
      {run && (user || !plain) && <> · {link(run, user ? t("run_by", { name: user }) : t("run"))}</>}
    </span>
  );
}
