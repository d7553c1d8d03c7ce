import { Highlight, Text } from "@mantine/core";

import type { SearchHit } from "../api/search";
import { defineMessages, useMessages } from "../i18n";

const messages = defineMessages("hit", {
  en: { secret: "secret: content not shown" },
  zh: { secret: "机密配置，不显示内容" },
});

// "port: 8080" does not show that it is server.port: it becomes "server.port: 8080", where the line begins with its key.
function expandKeyPath({ text = "", path = "" }: SearchHit) {
  const line = text.trim();
  const key = path.split(".").at(-1) ?? "";
  if (key !== "" && line.startsWith(key) && !line.startsWith(path)) return { line: path + line.slice(key.length) };
  return line.startsWith(path) ? { line } : { path, line };
}

// Shows a matching line with the search terms highlighted.
export function SearchHitLine({ hit, words }: { hit: SearchHit; words: string[] }) {
  const t = useMessages(messages);
  const { path, line } = expandKeyPath(hit);
  return (
    <Text size="sm" component="span" className="mono ellipsis" display="block">
      <Text span inherit c="dimmed" mr="sm">
        {hit.line}
      </Text>
      {path && (
        <Highlight span inherit highlight={words} mr="sm">
          {path}
        </Highlight>
      )}
      {line !== "" && (
        <Highlight span inherit highlight={words} c={path ? "dimmed" : undefined}>
          {line}
        </Highlight>
      )}
      {hit.secret && (
        <Text span inherit c="dimmed" fs="italic">
          {t("secret")}
        </Text>
      )}
    </Text>
  );
}
