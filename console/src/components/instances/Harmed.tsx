import { Stack, Text } from "@mantine/core";

import { idOf, nameOf, type Instance } from "../../api/instances";
import { parseKey } from "../../api/keys";
import { defineTexts, useTexts } from "../../i18n";
import { ConfigLink } from "../links";
import { StateName } from "./States";

const texts = defineTexts("harmed-instances", {
  en: { title: "Refused and lost instances", more: "and {{number}} more" },
  zh: { title: "拒绝或失联的实例", more: "另有 {{number}} 个" },
});

const most = 5;

// Instances that are lost or have refused a content, with their reasons.
export function Harmed({ instances }: { instances: readonly Instance[] }) {
  const t = useTexts(texts);
  const [first] = instances;
  if (!first) return null;
  return (
    <Stack component="ul" aria-label={t("title")} gap={2} m={0} p={0} style={{ listStyle: "none" }}>
      {instances.slice(0, most).map((one) => (
        <Text key={idOf(one)} component="li" size="sm" style={{ overflowWrap: "anywhere" }}>
          <b className="mono">{nameOf(one)}</b> <StateName state={one.state} />
          {one.state === "refused" && one.refusal?.reason && (
            <>
              : <bdi className="mono">{one.refusal.reason}</bdi>
            </>
          )}
        </Text>
      ))}
      {instances.length > most && (
        <Text component="li" size="sm">
          <ConfigLink to={parseKey(first.address)} tab="instances">
            {t("more", { number: instances.length - most })}
          </ConfigLink>
        </Text>
      )}
    </Stack>
  );
}
