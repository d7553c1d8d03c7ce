import { useState } from "react";
import { Group, Modal, SegmentedControl, Stack, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";

import { ScopeFilter } from "../components/ScopeFilter";
import { formatDateTime } from "../components/RelativeTime";
import { minutesAgo, TimeInput } from "../components/TimeInput";
import { useMessages } from "../i18n";
import { RollbackForm } from "./RollbackForm";
import { messages } from "./messages";

interface Props {
  environment?: string | undefined;
  application?: string | undefined;
  onClose: () => void;
}

// Rolls an environment, or an application in it, back to a time or a revision.
export default function PointInTimeRollbackDialog({ onClose, ...first }: Props) {
  const t = useMessages(messages);
  const [{ environment, application }, setScope] = useState(first);
  const [kind, setKind] = useState<"time" | "revision">("time");
  const [time, setTime] = useState<string | undefined>(() => `${minutesAgo(60).slice(0, 16)}:00Z`);
  const [revision, setRevision] = useState("");
  // Without a fraction, it includes its whole second, as the history shows it.
  const to = kind === "time" ? time?.replace(".000Z", "Z") : revision;
  const [debounced] = useDebouncedValue(to, 300); // a preview of an environment is work for the node
  const scope = environment && (application ? `${environment}/${application}` : environment);
  return (
    <Modal opened onClose={onClose} title={t("back_to_time")} size="lg">
      <Stack gap="sm">
        <Group gap="xs">
          <ScopeFilter
            environment={environment}
            application={application}
            onChange={(selected) => setScope({ environment, application, ...selected })}
            needsEnvironment
          />
        </Group>
        <Group gap="xs">
          <SegmentedControl
            aria-label={t("kind")}
            value={kind}
            onChange={setKind}
            data={[
              { value: "time", label: t("by_time") },
              { value: "revision", label: t("by_revision") },
            ]}
          />
          {kind === "time" ? (
            <TimeInput aria-label={t("by_time")} step={1} value={time} onChange={setTime} />
          ) : (
            <TextInput
              aria-label={t("by_revision")}
              inputMode="numeric"
              value={revision}
              onChange={(event) => setRevision(event.currentTarget.value.replace(/\D/g, ""))}
            />
          )}
        </Group>
        {!(scope && to) && <Text size="sm">{t("choose")}</Text>}
        {scope && to && to === debounced && (
          <RollbackForm
            key={`${scope} ${to}`}
            target={{ scope, to }}
            title={t("back_to", {
              place: scope,
              to: kind === "time" ? formatDateTime(new Date(to)) : t("revision", { revision }),
            })}
            onClose={onClose}
          />
        )}
      </Stack>
    </Modal>
  );
}
