import { Badge, Group, Text } from "@mantine/core";

import type { GrayRelease } from "../../../api/gray";
import { parseAddress } from "../../../api/address";
import { useGrayFormatters } from "../../../components/gray/formatters";
import { ConfigLink } from "../../../components/links";
import { RelativeTime } from "../../../components/RelativeTime";
import { useMessages } from "../../../i18n";
import { messages } from "./messages";

const Values = ({ values }: { values: string[] }) =>
  values.map((value) => (
    <Badge key={value} color="gray" className="mono" maw="100%">
      {value}
    </Badge>
  ));

function Rule({ gray: { percent, labels, addresses, members = [] } }: { gray: GrayRelease }) {
  const t = useMessages(messages);
  const some = [...labels, ...addresses];
  return (
    <Group gap={6}>
      {percent > 0 && (
        <>
          <Text size="sm">{t(some.length > 0 ? "share_of" : "share", { percent })}</Text>
          <Values values={some} />
        </>
      )}
      {members.length > 0 && <Text size="sm">{t(percent > 0 ? "and_members" : "only_members")}</Text>}
      <Values values={members} />
    </Group>
  );
}

// Which instances it is for, and who started it.
export function GraySummary({ gray, title = gray.name }: { gray: GrayRelease; title?: string }) {
  const t = useMessages(messages);
  const { formatStartedBy } = useGrayFormatters();
  return (
    <div style={{ minWidth: 0, overflowWrap: "anywhere" }}>
      <Group gap="xs" mb={4}>
        <Text fw={600}>{title}</Text>
        <Text size="sm">
          <ConfigLink to={parseAddress(gray.address)} tab="instances">
            {t("show_instances")}
          </ConfigLink>
        </Text>
      </Group>
      <Rule gray={gray} />
      {gray.together_with && <Text size="sm">{t("together", { keys: gray.together_with.join(", ") })}</Text>}
      <Text size="xs" c="dimmed" mt={4}>
        {formatStartedBy(gray)} · <RelativeTime at={gray.started} />
        {gray.comment && ` · ${gray.comment}`}
      </Text>
    </div>
  );
}
