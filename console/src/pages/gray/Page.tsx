import { EmptyState, Loader } from "@mantine/core";
import { IconPercentage } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";

import { allGrayQuery, groupsOf } from "../../api/gray";
import { Failure } from "../../components/Failure";
import { GrayRows } from "../../components/gray/RunningGrayReleases";
import { texts } from "../../components/gray/texts";
import { Page } from "../../components/Page";
import { useTexts } from "../../i18n";

export default function GrayPage() {
  const t = useTexts(texts);
  const { data, error, refetch } = useQuery(allGrayQuery);
  return (
    <Page title={t("title")} name={t("title")}>
      {error && <Failure error={error} retry={() => void refetch()} mb="md" />}
      {!data && !error && <Loader />}
      {data?.length === 0 && <EmptyState mt="xl" icon={<IconPercentage size={36} stroke={1.5} />} title={t("none")} />}
      {data && <GrayRows grays={groupsOf(data)} />}
    </Page>
  );
}
