import { Button, EmptyState, Group, Loader, Stack } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconPercentage, IconPlus } from "@tabler/icons-react";

import { grayQuery } from "../../../api/gray";
import type { ConfigKey } from "../../../api/keys";
import { Failure } from "../../../components/Failure";
import type { Format } from "../../../editor/types";
import { useTexts } from "../../../i18n";
import type { Release } from "../data";
import { Promoted } from "../Outcome";
import { GrayCard } from "./GrayCard";
import GrayForm from "./GrayForm";
import { texts } from "./texts";

interface Props {
  configKey: ConfigKey;
  newest: Release;
  text: string; // of the editor: what a new one begins with
  format: Format;
  mayChange: boolean;
  isStarting: boolean;
  setStarting: (isStarting: boolean) => void;
}

export default function GrayReleases(props: Props) {
  const { configKey, newest, text, format, mayChange, isStarting, setStarting } = props;
  const t = useTexts(texts);
  const { data, error, refetch } = useQuery(grayQuery(configKey));
  const start = mayChange && !isStarting && (
    <Button
      variant={data?.length ? "default" : "filled"}
      leftSection={<IconPlus size={16} />}
      onClick={() => setStarting(true)}
    >
      {t("start")}
    </Button>
  );
  if (error && !data) return <Failure error={error} retry={() => void refetch()} />;
  if (!data) return <Loader m="md" />;
  return (
    <Stack gap="md">
      {isStarting && <GrayForm configKey={configKey} text={text} format={format} close={() => setStarting(false)} />}
      {data.map((gray) => (
        <GrayCard key={gray.name} gray={gray} newest={newest} mayChange={mayChange} />
      ))}
      {data.length > 0 && <Group>{start}</Group>}
      {data.length === 0 && !isStarting && <Promoted configKey={configKey} />}
      {data.length === 0 && !isStarting && (
        <EmptyState
          mt="xl"
          icon={<IconPercentage size={36} stroke={1.5} />}
          title={t("none")}
          description={t("advice")}
        >
          {start && <div style={{ marginTop: 16 }}>{start}</div>}
        </EmptyState>
      )}
    </Stack>
  );
}
