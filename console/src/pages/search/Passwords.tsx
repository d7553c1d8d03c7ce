import { Group, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";

import { progressiveQuery } from "../../api/progressiveQuery";
import { searchConfigs, type SearchResult } from "../../api/search";
import { ErrorAlert } from "../../components/ErrorAlert";
import { ScanProgress } from "../../components/Pagination";
import { Page } from "../../components/Page";
import { ScopeFilter } from "../../components/ScopeFilter";
import { useMessages } from "../../i18n";
import { SearchResults } from "./SearchResults";
import { messages } from "./messages";

const route = getRouteApi("/passwords");

const maxConfigs = 5000;

export default function PasswordsPage() {
  const t = useMessages(messages);
  const { environment, application } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) =>
    void navigate({ search: (previous) => ({ ...previous, ...change }), replace: true });
  const { data, error, isFetching, refetch } = useQuery(
    progressiveQuery<SearchResult>(["passwords", environment, application], (signal, onProgress) =>
      searchConfigs({ words: [], environment, application, in: "passwords" }, maxConfigs, signal, onProgress),
    ),
  );
  return (
    <Page title={t("passwords")} documentTitle={t("passwords")} subtitle={t("passwords_help")}>
      <Group gap="sm" mb="md">
        <ScopeFilter environment={environment} application={application} onChange={filter} />
      </Group>
      {isFetching && <ScanProgress remaining={data?.remaining} />}
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} mb="md" />}
      {data && (data.hits.length > 0 || !(isFetching || error)) && (
        <Text size="sm" c="dimmed" role="status" mb="xs">
          {data.hits.length > 0 ? t("hits", { count: data.hits.length }) : t("no_passwords")}
          {data.isTruncated && ` · ${t("passwords_truncated", { number: maxConfigs })}`}
        </Text>
      )}
      {data && data.hits.length > 0 && <SearchResults hits={data.hits} words={[]} noValues />}
    </Page>
  );
}
