import { Badge, Group, Text } from "@mantine/core";

import type { Gray } from "../../../api/gray";
import { parseKey } from "../../../api/keys";
import { useGrayWords } from "../../../components/gray/words";
import { ConfigLink } from "../../../components/links";
import { Time } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

const Values = ({ values }: { values: string[] }) =>
  values.map((one) => (
    <Badge key={one} color="gray" className="mono" maw="100%">
      {one}
    </Badge>
  ));

function Rule({ gray: { percent, labels, addresses, members = [] } }: { gray: Gray }) {
  const t = useTexts(texts);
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
export function GraySummary({ gray, title = gray.name }: { gray: Gray; title?: string }) {
  const t = useTexts(texts);
  const { startedBy } = useGrayWords();
  return (
    <div style={{ minWidth: 0, overflowWrap: "anywhere" }}>
      <Group gap="xs" mb={4}>
        <Text fw={600}>{title}</Text>
        <Text size="sm">
          <ConfigLink to={parseKey(gray.address)} tab="instances">
            {t("show_instances")}
          </ConfigLink>
        </Text>
      </Group>
      <Rule gray={gray} />
      {gray.together_with && <Text size="sm">{t("together", { keys: gray.together_with.join(", ") })}</Text>}
      <Text size="xs" c="dimmed" mt={4}>
        {startedBy(gray)} · <Time at={gray.started} />
        {gray.comment && ` · ${gray.comment}`}
      </Text>
    </div>
  );
}
