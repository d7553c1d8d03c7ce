import { Fragment, useState } from "react";
import { Anchor, Badge, Group, ScrollArea, Switch, Table, Text } from "@mantine/core";

import type { Schemas } from "../api/client";
import { parseAddress } from "../api/address";
import { OmittedCount } from "../components/Pagination";
import { useMessages } from "../i18n";
import { ImportDiff } from "./ImportDiff";
import { messages } from "./messages";
import type { Arrangement } from "./tree";

type ImportResult = Schemas["ImportResult"];
type Kind = "new" | "changed" | "equal" | "deleted";

interface Line {
  key: string;
  kind: Kind;
  note: string;
  baseRelease?: number;
}

const colors: Record<Kind, string> = { new: "teal", changed: "blue", deleted: "caution", equal: "gray" };
const kinds = Object.keys(colors) as Kind[];
const maxRows = 500;

const toRows = ({ published, deleted }: ImportResult, merged: string): Line[] =>
  [
    ...deleted.map((address): Line => ({ key: address, kind: "deleted", note: "" })),
    ...published.map(({ address, release, unchanged, format, base_release: baseRelease }): Line => ({
      key: address,
      kind: unchanged ? "equal" : release === 1 ? "new" : "changed",
      note: baseRelease ? merged : format,
      baseRelease,
    })),
  ].sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || a.key.localeCompare(b.key));

interface Props {
  result: ImportResult; // of a dry run: nothing has been changed yet
  arranged: Arrangement;
  skipped: string[]; // besides those that the node skips
  application: string | undefined; // absent: the zip has several
}

export function ImportPreview({ result, arranged, skipped, application }: Props) {
  const t = useMessages(messages);
  const [showEqual, setShowEqual] = useState(false);
  const [open, setOpen] = useState<string>();
  const lines = toRows(result, t("merged"));
  const filtered = lines.filter(({ kind }) => showEqual || kind !== "equal");
  const visible = filtered.slice(0, maxRows);
  const count = (kind: Kind) => lines.filter((line) => line.kind === kind).length;
  const displayName = (address: string) => {
    const { app, cluster, name } = parseAddress(address);
    return [!application && app, (!application || cluster !== "default") && cluster, name].filter(Boolean).join(" / ");
  };
  // Of exports of other products the node alone knows what becomes what.
  const findFile = (address: string) => {
    const path = address
      .split("/")
      .slice(application ? 2 : 1)
      .join("/");
    const content = arranged.files.get(path);
    return content && { content, source: arranged.sourceOf(path) };
  };
  const allSkipped = [...skipped, ...result.skipped];
  const passwords = result.published.flatMap(({ address, plain_secrets: result = [] }) =>
    result.map(({ line }) => `${displayName(address)}:${line}`),
  );
  return (
    <section aria-label={t("preview")}>
      <Group gap="xs" mb="xs">
        <Text size="sm" fw={600} mr="xs">
          {t("preview")}
        </Text>
        {kinds.map(
          (kind) =>
            count(kind) > 0 && (
              <Badge key={kind} color={colors[kind]}>
                {t(`summary_${kind}`, { count: count(kind) })}
              </Badge>
            ),
        )}
        {count("equal") > 0 && (
          <Switch
            size="xs"
            ml="auto"
            label={t("show_equal")}
            checked={showEqual}
            onChange={(event) => setShowEqual(event.currentTarget.checked)}
          />
        )}
      </Group>
      {visible.length === 0 ? (
        <Text size="sm">{t("nothing")}</Text>
      ) : (
        <ScrollArea.Autosize mah="45vh" viewportProps={{ tabIndex: 0 }}>
          <Table verticalSpacing={6} aria-label={t("preview")} layout="fixed">
            <Table.Thead>
              <Table.Tr>
                <Table.Th>{t("destination")}</Table.Th>
                <Table.Th w={110} visibleFrom="xs">
                  {t("format")}
                </Table.Th>
                <Table.Th w={100}>{t("change")}</Table.Th>
              </Table.Tr>
            </Table.Thead>
            <Table.Tbody>
              {visible.map(({ key, kind, note, baseRelease }) => {
                const file = findFile(key);
                const content = kind === "changed" ? file?.content : undefined;
                return (
                  <Fragment key={key}>
                    <Table.Tr>
                      <Table.Td className="mono" style={{ overflowWrap: "anywhere" }}>
                        {content ? (
                          <Anchor
                            component="button"
                            inherit
                            ta="start"
                            aria-expanded={open === key}
                            onClick={() => setOpen(open === key ? undefined : key)}
                          >
                            {key}
                          </Anchor>
                        ) : (
                          key
                        )}
                        {file && file.source !== parseAddress(key).name && (
                          <Text size="xs" c="dimmed">
                            {t("source", { path: file.source })}
                          </Text>
                        )}
                      </Table.Td>
                      <Table.Td visibleFrom="xs">{note}</Table.Td>
                      <Table.Td>
                        <Badge color={colors[kind]}>{t(kind)}</Badge>
                      </Table.Td>
                    </Table.Tr>
                    {content && open === key && (
                      <Table.Tr>
                        <Table.Td colSpan={3}>
                          <ImportDiff name={key} content={content} baseRelease={baseRelease} />
                        </Table.Td>
                      </Table.Tr>
                    )}
                  </Fragment>
                );
              })}
            </Table.Tbody>
          </Table>
        </ScrollArea.Autosize>
      )}
      <OmittedCount count={filtered.length - visible.length} />
      {passwords.length > 0 && (
        <Text size="sm" mt="xs" lineClamp={4}>
          {t("passwords", { count: passwords.length, places: passwords.slice(0, 10).join(", ") })}
          {passwords.length > 10 && ", …"}
        </Text>
      )}
      {allSkipped.length > 0 && (
        <Text size="xs" c="dimmed" mt="xs">
          {t("skipped", { names: allSkipped.join(", ") })}
        </Text>
      )}
    </section>
  );
}
