import { Fragment, useState } from "react";
import { Anchor, Badge, Group, ScrollArea, Switch, Table, Text } from "@mantine/core";

import type { Schemas } from "../api/client";
import { parseKey } from "../api/keys";
import { NotShown } from "../components/More";
import { useTexts } from "../i18n";
import type { Package } from "./files";
import { ImportDifference } from "./ImportDifference";
import { texts } from "./texts";

type Imported = Schemas["ImportResult"];
type Kind = "new" | "changed" | "equal" | "deleted";

interface Line {
  key: string;
  kind: Kind;
  note: string;
}

const colors: Record<Kind, string> = { new: "teal", changed: "blue", deleted: "caution", equal: "gray" };
const kinds = Object.keys(colors) as Kind[];
const shownAtMost = 500;

const linesOf = ({ published, deleted, as_text }: Imported, asText: string): Line[] =>
  [
    ...deleted.map((key): Line => ({ key, kind: "deleted", note: "" })),
    ...published.map(({ address: key, release: version, unchanged, format }): Line => ({
      key,
      kind: unchanged ? "equal" : version === 1 ? "new" : "changed",
      note: as_text.includes(key) ? asText : format,
    })),
  ].sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || a.key.localeCompare(b.key));

interface Props {
  result: Imported; // of a dry run: nothing has been changed yet
  files: Package["files"];
  application: string | undefined; // absent: the zip has several
}

export function Preview({ result, files, application }: Props) {
  const t = useTexts(texts);
  const [withEqual, setWithEqual] = useState(false);
  const [open, setOpen] = useState<string>();
  const lines = linesOf(result, t("as_text"));
  const wanted = lines.filter(({ kind }) => withEqual || kind !== "equal");
  const shown = wanted.slice(0, shownAtMost);
  const count = (kind: Kind) => lines.filter((line) => line.kind === kind).length;
  const nameOf = (key: string) => {
    const { app, cluster, name } = parseKey(key);
    return [!application && app, (!application || cluster !== "default") && cluster, name].filter(Boolean).join(" / ");
  };
  // Of exports of other products the node alone knows what becomes what.
  const contentOf = (key: string) => {
    const { app, cluster, name } = parseKey(key);
    return files[application ? `${cluster}/${name}` : `${app}/${cluster}/${name}`];
  };
  const passwords = result.published.flatMap(({ address: key, plain_secrets: found = [] }) =>
    found.map(({ line }) => `${nameOf(key)}:${line}`),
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
            checked={withEqual}
            onChange={(event) => setWithEqual(event.currentTarget.checked)}
          />
        )}
      </Group>
      {shown.length === 0 ? (
        <Text size="sm">{t("nothing")}</Text>
      ) : (
        <ScrollArea.Autosize mah="45vh" viewportProps={{ tabIndex: 0 }}>
          <Table verticalSpacing={6} aria-label={t("preview")} layout="fixed">
            <Table.Thead>
              <Table.Tr>
                <Table.Th>{t("config")}</Table.Th>
                <Table.Th w={110}>{t("format")}</Table.Th>
                <Table.Th w={100}>{t("change")}</Table.Th>
              </Table.Tr>
            </Table.Thead>
            <Table.Tbody>
              {shown.map(({ key, kind, note }) => {
                const content = kind === "changed" ? contentOf(key) : undefined;
                return (
                  <Fragment key={key}>
                    <Table.Tr>
                      <Table.Td className="mono ellipsis" title={key}>
                        {content ? (
                          <Anchor
                            component="button"
                            inherit
                            aria-expanded={open === key}
                            onClick={() => setOpen(open === key ? undefined : key)}
                          >
                            {nameOf(key)}
                          </Anchor>
                        ) : (
                          nameOf(key)
                        )}
                      </Table.Td>
                      <Table.Td>{note}</Table.Td>
                      <Table.Td>
                        <Badge color={colors[kind]}>{t(kind)}</Badge>
                      </Table.Td>
                    </Table.Tr>
                    {content && open === key && (
                      <Table.Tr>
                        <Table.Td colSpan={3}>
                          <ImportDifference name={key} content={content} />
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
      <NotShown count={wanted.length - shown.length} />
      {passwords.length > 0 && (
        <Text size="sm" mt="xs" lineClamp={4}>
          {t("passwords", { count: passwords.length, places: passwords.slice(0, 10).join(", ") })}
          {passwords.length > 10 && ", …"}
        </Text>
      )}
      {result.skipped.length > 0 && (
        <Text size="xs" c="dimmed" mt="xs">
          {t("left_out", { names: result.skipped.join(", ") })}
        </Text>
      )}
    </section>
  );
}
