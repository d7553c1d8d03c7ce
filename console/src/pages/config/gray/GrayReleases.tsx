import { Button, EmptyState, Group, Loader, Stack } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconPercentage, IconPlus } from "@tabler/icons-react";

import { grayQuery } from "../../../api/gray";
import type { ConfigAddress } from "../../../api/address";
import { ErrorAlert } from "../../../components/ErrorAlert";
import type { Format } from "../../../editor/types";
import { useMessages } from "../../../i18n";
import type { Release } from "../queries";
import { PromotedAlert } from "../OutcomeAlerts";
import { GrayCard } from "./GrayCard";
import GrayForm from "./GrayForm";
import { messages } from "./messages";

interface Props {
  address: ConfigAddress;
  latest: Release;
  text: string; // of the editor: what a new one begins with
  format: Format;
  canChange: boolean;
  isStarting: boolean;
  setStarting: (isStarting: boolean) => void;
}

export default function GrayReleases(props: Props) {
  const { address, latest, text, format, canChange, isStarting, setStarting } = props;
  const t = useMessages(messages);
  const { data, error, refetch } = useQuery(grayQuery(address));
  const start = canChange && !isStarting && (
    <Button
      variant={data?.length ? "default" : "filled"}
      leftSection={<IconPlus size={16} />}
      onClick={() => setStarting(true)}
    >
      {t("start")}
    </Button>
  );
  if (error && !data) return <ErrorAlert error={error} onRetry={() => void refetch()} />;
  if (!data) return <Loader m="md" />;
  return (
    <Stack gap="md">
      {isStarting && <GrayForm address={address} text={text} format={format} onClose={() => setStarting(false)} />}
      {data.map((gray) => (
        <GrayCard key={gray.name} gray={gray} latest={latest} canChange={canChange} />
      ))}
      {data.length > 0 && <Group>{start}</Group>}
      {data.length === 0 && !isStarting && <PromotedAlert address={address} />}
      {data.length === 0 && !isStarting && (
        <EmptyState mt="xl" icon={<IconPercentage size={36} stroke={1.5} />} title={t("none")} description={t("help")}>
          {start && <div style={{ marginTop: 16 }}>{start}</div>}
        </EmptyState>
      )}
    </Stack>
  );
}
