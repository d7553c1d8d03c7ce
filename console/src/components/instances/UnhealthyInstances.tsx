import { Stack, Text } from "@mantine/core";

import { instanceId, instanceName, type Instance } from "../../api/instances";
import { parseAddress } from "../../api/address";
import { defineMessages, useMessages } from "../../i18n";
import { ConfigLink } from "../links";
import { StateLabel } from "./StateSummary";

const messages = defineMessages("harmed-instances", {
  en: { title: "Refused and lost instances", more: "and {{number}} more" },
  zh: { title: "拒绝或失联的实例", more: "另有 {{number}} 个" },
});

const limit = 5;

// Instances that are lost or have refused a content, with their reasons.
export function UnhealthyInstances({ instances }: { instances: readonly Instance[] }) {
  const t = useMessages(messages);
  const [first] = instances;
  if (!first) return null;
  return (
    <Stack component="ul" aria-label={t("title")} gap={2} m={0} p={0} style={{ listStyle: "none" }}>
      {instances.slice(0, limit).map((instance) => (
        <Text key={instanceId(instance)} component="li" size="sm" style={{ overflowWrap: "anywhere" }}>
          <b className="mono">{instanceName(instance)}</b> <StateLabel state={instance.state} />
          {instance.state === "refused" && instance.refusal?.reason && (
            <>
              : <bdi className="mono">{instance.refusal.reason}</bdi>
            </>
          )}
        </Text>
      ))}
      {instances.length > limit && (
        <Text component="li" size="sm">
          <ConfigLink to={parseAddress(first.address)} tab="instances">
            {t("more", { number: instances.length - limit })}
          </ConfigLink>
        </Text>
      )}
    </Stack>
  );
}
