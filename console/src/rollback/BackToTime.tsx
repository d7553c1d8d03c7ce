import { useState } from "react";
import { Group, Modal, SegmentedControl, Stack, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";

import { PlaceFilter } from "../components/PlaceFilter";
import { exactTime } from "../components/Time";
import { minutesAgo, TimeInput } from "../components/TimeInput";
import { useTexts } from "../i18n";
import { RollBackForm } from "./RollBackForm";
import { texts } from "./texts";

interface Props {
  environment?: string | undefined;
  application?: string | undefined;
  close: () => void;
}

// An environment, or an application in it, goes back to how it was.
export default function BackToTime({ close, ...first }: Props) {
  const t = useTexts(texts);
  const [{ environment, application }, setPlace] = useState(first);
  const [kind, setKind] = useState<"time" | "revision">("time");
  const [time, setTime] = useState<string | undefined>(() => `${minutesAgo(60).slice(0, 16)}:00Z`);
  const [revision, setRevision] = useState("");
  // Without a fraction, it includes its whole second, as the history shows it.
  const to = kind === "time" ? time?.replace(".000Z", "Z") : revision;
  const [settled] = useDebouncedValue(to, 300); // a preview of an environment is work for the node
  const place = environment && (application ? `${environment}/${application}` : environment);
  return (
    <Modal opened onClose={close} title={t("back_to_time")} size="lg">
      <Stack gap="sm">
        <Group gap="xs">
          <PlaceFilter
            environment={environment}
            application={application}
            onChange={(chosen) => setPlace({ environment, application, ...chosen })}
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
        {!(place && to) && <Text size="sm">{t("choose")}</Text>}
        {place && to && to === settled && (
          <RollBackForm
            key={`${place} ${to}`}
            target={{ scope: place, to }}
            title={t("back_to", { place, to: kind === "time" ? exactTime(new Date(to)) : t("revision", { revision }) })}
            close={close}
          />
        )}
      </Stack>
    </Modal>
  );
}
