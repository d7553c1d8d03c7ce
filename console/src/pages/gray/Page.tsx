import { EmptyState, Loader } from "@mantine/core";
import { IconPercentage } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";

import { allGrayQuery, groupGrayReleases } from "../../api/gray";
import { ErrorAlert } from "../../components/ErrorAlert";
import { GrayRows } from "../../components/gray/RunningGrayReleases";
import { messages } from "../../components/gray/messages";
import { Page } from "../../components/Page";
import { useMessages } from "../../i18n";

export default function GrayPage() {
  const t = useMessages(messages);
  const { data, error, refetch } = useQuery(allGrayQuery);
  return (
    <Page title={t("title")} documentTitle={t("title")}>
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} mb="md" />}
      {!data && !error && <Loader />}
      {data?.length === 0 && <EmptyState mt="xl" icon={<IconPercentage size={36} stroke={1.5} />} title={t("none")} />}
      {data && <GrayRows grays={groupGrayReleases(data)} />}
    </Page>
  );
}
