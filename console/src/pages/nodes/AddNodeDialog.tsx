import { Code, Group, List, Modal } from "@mantine/core";

import { CopyButton } from "../../components/CopyButton";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

const command = "config-center cluster add node-b@10.0.0.2:7848";

const settings = `raft:
  join: true
  node_id: node-b
  address: 10.0.0.2:7848
  secret_file: secret`;

export function CodeBlock({ text }: { text: string }) {
  return (
    <Group gap={4} wrap="nowrap" align="start" my="xs">
      <Code block flex={1} miw={0}>
        {text}
      </Code>
      <CopyButton value={text} />
    </Group>
  );
}

export function AddNodeDialog({ onClose, isFirst }: { onClose: () => void; isFirst: boolean }) {
  const t = useMessages(messages);
  return (
    <Modal opened onClose={onClose} title={t("add_title")} size="lg">
      <List type="ordered" size="sm" spacing="xs" styles={{ itemWrapper: { display: "block" } }}>
        {isFirst && <List.Item>{t("add_secret")}</List.Item>}
        <List.Item>
          {t("add_tell")}
          <CodeBlock text={command} />
        </List.Item>
        <List.Item>
          {t("add_start")}
          <CodeBlock text={settings} />
        </List.Item>
        <List.Item>{t("add_vote")}</List.Item>
      </List>
    </Modal>
  );
}
