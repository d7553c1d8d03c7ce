import { Anchor, Badge, Box, Code, Group, Spoiler, Stack, Text, Title } from "@mantine/core";

import type { Change } from "../../api/changes";
import { parseAddress } from "../../api/address";
import { TextWithEncryptedChips } from "../../components/TextWithEncryptedChips";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { startsThread } from "./CommentThread";

function Value({ text }: { text: string | undefined }) {
  const t = useMessages(messages);
  return text === undefined ? (
    t("no_value")
  ) : (
    <Code>
      <TextWithEncryptedChips text={text || '""'} />
    </Code>
  );
}

// Scrolls to the diff of a config.
function ConfigAnchor({ to }: { to: string }) {
  const { cluster, name } = parseAddress(to);
  return (
    <Anchor component="button" size="sm" onClick={() => document.getElementById(to)?.scrollIntoView()}>
      {cluster !== "default" && `${cluster} / `}
      {name}
    </Anchor>
  );
}

// The values of a moved list item or document are its old and its new key.
const isMove = (key: string, after: string | undefined) => after === key && /\d[\])]$/.test(key);

// What changes in all configs together, and links to each of them.
export function ChangeSummary({ change: { summary, edits: configs, events = [] } }: { change: Change }) {
  const t = useMessages(messages);
  const unresolved = events.filter((event) => startsThread(event) && event.address && !event.resolved_by);
  const hasMany = configs.length > 1;
  const folding = {
    showLabel: t("show_all"),
    hideLabel: t("show_less"),
    styles: { control: { fontSize: "var(--mantine-font-size-sm)" } },
  };
  if (!hasMany && !summary?.keys.length) return null;
  return (
    <Stack component="section" aria-label={t("summary")} gap="xs">
      <Title order={2}>{t("summary")}</Title>
      {summary && summary.keys.length > 0 && (
        <div>
          <Spoiler maxHeight={208} {...folding}>
            {summary.keys.map(({ key, before, after, config, configs: count }, index) => (
              <Text key={index} size="sm" py={2} style={{ overflowWrap: "anywhere" }}>
                <b className="mono">{key}</b>{" "}
                {isMove(key, after) ? (
                  <>
                    {t("moved_from")} <Value text={before} />
                  </>
                ) : (
                  <>
                    <Value text={before} /> → <Value text={after} />
                  </>
                )}{" "}
                {hasMany &&
                  (config ? (
                    <>
                      {t("in_config")} <ConfigAnchor to={config} />
                    </>
                  ) : (
                    t("in_configs", { count })
                  ))}
              </Text>
            ))}
            {summary.more_keys > 0 && <Text size="sm">{t("more_keys", { count: summary.more_keys })}</Text>}
          </Spoiler>
          {summary.other_configs > 0 && (
            <Text size="sm" fw={600}>
              {t("other_configs", { count: summary.other_configs })}
            </Text>
          )}
        </div>
      )}
      {hasMany && (
        <Spoiler maxHeight={110} {...folding}>
          <Group component="ul" aria-label={t("configs")} gap="4px 20px" m={0} p={0} style={{ listStyle: "none" }}>
            {configs.map((config) => {
              const count = unresolved.filter(({ address }) => address === config.address).length;
              return (
                <Box component="li" key={config.address} mih={24} lh="22px">
                  <ConfigAnchor to={config.address} /> {config.remove && <Badge color="caution">{t("deletes")}</Badge>}
                  {count > 0 && <Badge color="caution">{t("unresolved", { count })}</Badge>}
                </Box>
              );
            })}
          </Group>
        </Spoiler>
      )}
    </Stack>
  );
}
