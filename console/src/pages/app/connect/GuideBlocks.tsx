import { Box, Code, Group, Text } from "@mantine/core";

import { CopyButton } from "../../../components/CopyButton";
import { useMessages } from "../../../i18n";
import type { GuideBlock } from "./guide";
import classes from "./GuideBlocks.module.css";
import { messages } from "./messages";

function CodeLines({ code }: { code: string }) {
  const t = useMessages(messages);
  return (
    <Group gap={0} mb="sm" wrap="nowrap" align="start" className={classes.lines}>
      <Code block tabIndex={0} fz="sm" bg="transparent" flex={1} miw={0}>
        {code}
      </Code>
      <Box p={6}>
        <CopyButton value={code} label={t("copy")} />
      </Box>
    </Group>
  );
}

// Renders prose and code snippets. Inline code is the only Markdown supported in prose.
export function GuideBlocks({ parts }: { parts: GuideBlock[] }) {
  return parts.map(({ text = "", code }, index) =>
    code ? (
      <CodeLines key={index} code={code} />
    ) : (
      <Text key={index} size="sm" mb="xs">
        {text.split("`").map((chunk, index) => (index % 2 === 1 ? <Code key={index}>{chunk}</Code> : chunk))}
      </Text>
    ),
  );
}
