import { Group, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { longQuery } from "../../api/longQuery";
import { findHits, type SearchResult } from "../../api/search";
import { Failure } from "../../components/Failure";
import { Progress } from "../../components/More";
import { Page } from "../../components/Page";
import { PlaceFilter } from "../../components/PlaceFilter";
import { useTexts } from "../../i18n";
import { Results } from "./Results";
import { texts } from "./texts";

const route = getRouteApi("/passwords");

const mostConfigs = 5000;

export default function PasswordsPage() {
  const t = useTexts(texts);
  const { environment, application } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) => void navigate({ search: (now) => ({ ...now, ...change }), replace: true });
  const { data, error, isFetching, refetch } = useQuery(
    longQuery<SearchResult>(["passwords", environment, application], (signal, show) =>
      findHits({ words: [], environment, application, in: "passwords" }, mostConfigs, signal, show),
    ),
  );
  return (
    <Page title={t("passwords")} name={t("passwords")} note={t("passwords_advice")}>
      <Group gap="sm" mb="md">
        <PlaceFilter environment={environment} application={application} onChange={filter} />
      </Group>
      {isFetching && <Progress remaining={data?.remaining} />}
      {error && <Failure error={error} retry={() => void refetch()} mb="md" />}
      {data && (data.hits.length > 0 || !(isFetching || error)) && (
        <Text size="sm" c="dimmed" role="status" mb="xs">
          {data.hits.length > 0 ? t("hits", { count: data.hits.length }) : t("no_passwords")}
          {data.isCut && ` · ${t("passwords_cut", { number: mostConfigs })}`}
        </Text>
      )}
      {data && data.hits.length > 0 && <Results hits={data.hits} words={[]} noValues />}
    </Page>
  );
}
