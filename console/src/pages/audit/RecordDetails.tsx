import { Box, Group, Table, Text } from "@mantine/core";

import { parseAddress } from "../../api/address";
import { useCan } from "../../api/authorization";
import { isRevertibleAction } from "../../api/rollback";
import { CopyButton } from "../../components/CopyButton";
import { AnchorLink, ConfigLink } from "../../components/links";
import { formatDateTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { ChangeLink } from "../../components/changes/ChangeLink";
import { RollbackButton } from "../../rollback/RollbackButton";
import classes from "./Audit.module.css";
import { ChangedKeys } from "./ChangedKeys";
import type { AuditRecord } from "./records";
import { fieldMessages, messages } from "./messages";

type Values = Record<string, unknown>;

const formatValue = (name: string, value: unknown, placeholder: string): string => {
  if (value === undefined || value === null || value === "") return placeholder;
  if (name === "expires_ms") return formatDateTime(new Date(Number(value)));
  if (Array.isArray(value)) return value.map(String).join(", ") || placeholder;
  return typeof value === "object" ? JSON.stringify(value) : String(value);
};

// The row and the facts beside show the first two. Checksums tell a person nothing; an export has them.
const omitted = ["revision", "emergency", "md5", "sha256"];

// Only what differs: equal members say nothing about what was done.
function Changes({ before, after }: { before: Values; after: Values }) {
  const t = useMessages(messages);
  const field = useMessages(fieldMessages) as (name: string) => string;
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (name) =>
      !omitted.includes(name) &&
      JSON.stringify(before[name]) !== JSON.stringify(after[name]) &&
      (before[name] || after[name]), // what began as empty or false says nothing either
  );
  if (names.length === 0) return null;
  return (
    <Table
      className={classes.changes}
      verticalSpacing={4}
      highlightOnHover={false}
      aria-label={`${t("before")}, ${t("after")}`}
    >
      <Table.Thead>
        <Table.Tr>
          <Table.Th>{t("field")}</Table.Th>
          <Table.Th>{t("before")}</Table.Th>
          <Table.Th>{t("after")}</Table.Th>
        </Table.Tr>
      </Table.Thead>
      <Table.Tbody>
        {names.map((name) => (
          <Table.Tr key={name}>
            <Table.Td>{field(name)}</Table.Td>
            <Table.Td className={classes.before}>{formatValue(name, before[name], t("nothing"))}</Table.Td>
            <Table.Td className={classes.after}>{formatValue(name, after[name], t("nothing"))}</Table.Td>
          </Table.Tr>
        ))}
      </Table.Tbody>
    </Table>
  );
}

function DetailItem({ name, value, copy }: { name: string; value: string; copy?: boolean }) {
  return (
    <>
      <dt>{name}</dt>
      <dd>
        <span className="mono">{value}</span>
        {copy && <CopyButton value={value} />}
      </dd>
    </>
  );
}

const isConfig = ({ action, target }: AuditRecord) => /^(config|draft)\./.test(action) && target.split("/").length >= 4;

export function RecordDetails({ record }: { record: AuditRecord }) {
  const t = useMessages(messages);
  const can = useCan();
  const { env: environment, app: application } = parseAddress(record.target);
  const change = Number(/^[^/]+\/[^/]+\/#(\d+)$/.exec(record.target)?.[1] ?? 0);
  const isRelease = record.revision > 0 && isRevertibleAction(record.action) && record.target.split("/").length >= 4;
  return (
    <Box className={classes.details}>
      <Box className={classes.summary}>
        {record.message && (
          <Box mb="sm">
            <Text size="xs" fw={600} c="dimmed">
              {t("why")}
            </Text>
            <Text size="sm">{record.message}</Text>
          </Box>
        )}
        {isRelease && can("read", { environment, application }) && (
          <Box mb="sm">
            <ChangedKeys config={record.target} revision={record.revision} />
          </Box>
        )}
        <Changes before={record.before ?? {}} after={record.after ?? {}} />
        <Group gap="md" mt="sm" fz="sm">
          {isRelease && can("edit_draft", { environment, application }) && (
            <RollbackButton revision={record.revision} size="xs" />
          )}
          {change > 0 && <ChangeLink number={change} />}
          {isConfig(record) && (
            <ConfigLink to={parseAddress(record.target)} tab="history">
              {t("open_config")}
            </ConfigLink>
          )}
          <AnchorLink inherit to="/audit" search={{ actor: record.actor }}>
            {t("by_same", { actor: record.actor })}
          </AnchorLink>
          {record.target && (
            <AnchorLink inherit to="/audit" search={{ target: record.target }}>
              {t("on_same")}
            </AnchorLink>
          )}
        </Group>
      </Box>
      <dl className={classes.facts}>
        <DetailItem name={t("target")} value={record.target || t("nothing")} copy={record.target !== ""} />
        <DetailItem name={t("exact_time")} value={formatDateTime(new Date(record.time))} />
        <DetailItem name={t("address")} value={record.address || t("nothing")} />
        {record.node && <DetailItem name={t("node")} value={record.node} />}
        <DetailItem name={t("request")} value={record.request_id} copy />
        {record.revision > 0 && <DetailItem name={t("revision")} value={String(record.revision)} />}
      </dl>
    </Box>
  );
}
