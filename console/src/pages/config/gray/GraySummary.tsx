import { Badge, Group, Text } from "@mantine/core";

import type { Gray } from "../../../api/gray";
import { parseKey } from "../../../api/keys";
import { useGrayWords } from "../../../components/gray/words";
import { ConfigLink } from "../../../components/links";
import { MissingNodes } from "../../../components/MissingNodes";
import { exactTime, Time } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

function Rule({ percent, labels, addresses }: Gray) {
  const t = useTexts(texts);
  const some = [...labels, ...addresses];
  return (
    <Group gap={6}>
      <Text size="sm">{t(some.length > 0 ? "share_of" : "share", { percent })}</Text>
      {some.map((one) => (
        <Badge key={one} color="gray" className="mono">
          {one}
        </Badge>
      ))}
    </Group>
  );
}

// What happens next by itself.
function Progress({ steps, held, problem }: Gray) {
  const t = useTexts(texts);
  if (!steps) return null;
  const [next, ...later] = steps.percents;
  const time = steps.due ? exactTime(new Date(steps.due)) : "";
  return (
    <Text size="sm" component="div">
      {!held && next !== undefined && t("next", { percent: next, time })}
      {!held && next === undefined && steps.then_promote && t("then_promoted", { time })}
      {!held && next === undefined && !steps.then_promote && steps.due && t("guarded_until", { time })}
      {!held && later.length > 0 && `, ${t("goes_on", { percents: later.join(", ") })}`}
      {problem && (
        <Text size="sm" c="red">
          {problem}
        </Text>
      )}
    </Text>
  );
}

// Which instances have it, what happens next, and who started it.
export function GraySummary({ gray, title = gray.name }: { gray: Gray; title?: string }) {
  const t = useTexts(texts);
  const { startedBy } = useGrayWords();
  return (
    <div>
      <Group gap="xs" mb={4}>
        <Text fw={600}>{title}</Text>
        {gray.held && <Badge color="orange">{t("held")}</Badge>}
        <Text size="sm">
          <ConfigLink to={parseKey(gray.key)} tab="instances">
            {t("instances", { count: gray.instances })}
          </ConfigLink>
        </Text>
      </Group>
      <MissingNodes nodes={gray.missing_nodes} />
      <Rule {...gray} />
      <Progress {...gray} />
      {gray.together_with && <Text size="sm">{t("together", { keys: gray.together_with.join(", ") })}</Text>}
      <Text size="xs" c="dimmed" mt={4}>
        {startedBy(gray)} · <Time at={gray.started} />
        {gray.comment && ` · ${gray.comment}`}
      </Text>
    </div>
  );
}
