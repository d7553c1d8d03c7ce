import { useEffect, useEffectEvent, useRef, useState } from "react";
import { Alert, Button, EmptyState, Group, Loader, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { IconClockExclamation, IconDownload, IconSearch, IconSearchOff } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { ApiError } from "../../api/errors";
import { formatAddress } from "../../api/address";
import { progressiveQuery } from "../../api/progressiveQuery";
import { applicationsQuery, environmentsQuery } from "../../api/authorization";
import {
  searchConfigs,
  maxLinesPerConfig,
  parseSearchQuery,
  tokenizeQuery,
  type SearchScope,
  type SearchResult,
} from "../../api/search";
import { ErrorAlert } from "../../components/ErrorAlert";
import { AnchorLink } from "../../components/links";
import { ScanProgress } from "../../components/Pagination";
import { Page } from "../../components/Page";
import { ScopeFilter } from "../../components/ScopeFilter";
import { useMessages } from "../../i18n";
import { SearchResults, exportHits } from "./SearchResults";
import { messages } from "./messages";

const route = getRouteApi("/search");

const examples = ["server.port", "spring.datasource", "redis", "application.yaml"];

const maxConfigs = 5000;

// Words name an application or an environment as in the palette, unless one is selected. A single word is only a text.
function useSearchResults(q: string | undefined, selected: SearchScope) {
  const environments = useQuery(environmentsQuery).data;
  const applications = useQuery(applicationsQuery).data;
  const names = (selected: string | undefined, scopes: { name: string }[] = []) =>
    selected === undefined && tokenizeQuery(q ?? "").length > 1 ? scopes.map(({ name }) => name) : [];
  const parsedQuery = parseSearchQuery(
    q ?? "",
    names(selected.environment, environments),
    names(selected.application, applications),
  );
  const query = {
    words: parsedQuery.words,
    environment: selected.environment ?? parsedQuery.environment,
    application: selected.application ?? parsedQuery.application,
  };
  const hasQuery = q !== undefined || selected.application !== undefined;
  const result = useQuery({
    ...progressiveQuery<SearchResult>(["search", query], (signal, onProgress) =>
      searchConfigs(query, maxConfigs, signal, onProgress),
    ),
    enabled: hasQuery && environments !== undefined && applications !== undefined,
    placeholderData: keepPreviousData,
  });
  return { result, hasQuery, parsedQuery };
}

const isTimeout = (error: unknown) => error instanceof ApiError && error.code === "timeout";

// The address follows what is typed, and the field follows the address when one goes back.
function useSyncedInput(q: string, navigate: (q: string) => void) {
  const [text, setText] = useState(q);
  const [debounced] = useDebouncedValue(text.trim(), 250);
  const lastNavigated = useRef(q); // to the address: what is typed meanwhile stays
  useEffect(() => {
    if (lastNavigated.current !== q) setText(q);
    lastNavigated.current = q;
  }, [q]);
  const onSettled = useEffectEvent(navigate);
  useEffect(() => {
    if (debounced === lastNavigated.current) return;
    lastNavigated.current = debounced;
    onSettled(debounced);
  }, [debounced]);
  return [text, setText] as const;
}

function SearchExamples() {
  const t = useMessages(messages);
  return (
    <EmptyState mt="xl" icon={<IconSearch size={36} stroke={1.5} />} title={t("start")} description={t("start_help")}>
      <Group gap="sm" mt="md" justify="center">
        <Text size="sm" c="dimmed">
          {t("examples")}
        </Text>
        {examples.map((q) => (
          <AnchorLink key={q} to="/search" search={{ q }} className="mono">
            {q}
          </AnchorLink>
        ))}
      </Group>
    </EmptyState>
  );
}

export default function SearchPage() {
  const t = useMessages(messages);
  const { q, environment, application } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) =>
    void navigate({ search: (previous) => ({ ...previous, ...change }), replace: true });
  const [text, setText] = useSyncedInput(q ?? "", (input) => filter({ q: input || undefined }));
  const { result, hasQuery, parsedQuery } = useSearchResults(q, { environment, application });
  const hits = hasQuery ? (result.data?.hits ?? []) : [];
  const configs = new Set(hits.map(({ address }) => formatAddress(address))).size;
  const scope = [parsedQuery.application, parsedQuery.environment].filter(Boolean).join(", ");
  const isNarrowed = environment !== undefined || application !== undefined;

  return (
    <Page
      title={t("title")}
      documentTitle={q ? `${q} – ${t("title")}` : t("title")}
      actions={
        <AnchorLink to="/passwords" size="sm">
          {t("passwords")}
        </AnchorLink>
      }
    >
      <Group gap="sm" mb="md">
        <TextInput
          aria-label={t("search")}
          placeholder={t("placeholder")}
          value={text}
          onChange={(event) => setText(event.currentTarget.value)}
          leftSection={result.isFetching ? <Loader size={16} /> : <IconSearch size={16} />}
          autoFocus
          flex={1}
          miw={{ base: "100%", sm: 280 }}
        />
        <ScopeFilter environment={environment} application={application} onChange={filter} />
      </Group>
      {!hasQuery && <SearchExamples />}
      {hasQuery && result.data?.secretsSkipped && (
        <Text size="sm" c="dimmed" mb="xs">
          {t("no_secrets")}
        </Text>
      )}
      {result.isFetching && !result.isPlaceholderData && result.data && (
        <ScanProgress remaining={result.data.remaining} />
      )}
      {result.error && !isTimeout(result.error) && (
        <ErrorAlert error={result.error} onRetry={() => void result.refetch()} mb="md" />
      )}
      {isTimeout(result.error) && (
        <Alert color="yellow" role="alert" icon={<IconClockExclamation />} title={t("slow")} mb="md">
          {t("slow_help")}
        </Alert>
      )}
      {hits.length > 0 && (
        <>
          <Group justify="space-between" mb="xs" wrap="nowrap">
            <Text size="sm" c="dimmed" role="status">
              {[
                t("hits", { count: hits.length }),
                t("found", { count: configs }),
                scope && t("only_in", { place: scope }),
                result.data?.isTruncated && t("cut", { number: maxConfigs }),
                result.data?.linesTruncated && t("lines_truncated", { number: maxLinesPerConfig }),
              ]
                .filter(Boolean)
                .join(" · ")}
            </Text>
            <Button
              variant="default"
              size="compact-sm"
              flex="none"
              leftSection={<IconDownload size={15} />}
              onClick={() => exportHits(hits)}
            >
              {t("export")}
            </Button>
          </Group>
          <SearchResults hits={hits} words={parsedQuery.words} />
        </>
      )}
      {hasQuery && result.isSuccess && !result.isFetching && !result.isPlaceholderData && hits.length === 0 && (
        <EmptyState
          mt="xl"
          icon={<IconSearchOff size={36} stroke={1.5} />}
          title={t("none", { text: q ?? application ?? "" })}
          description={result.data.isTruncated ? t("cut", { number: maxConfigs }) : t("none_help")}
        >
          {isNarrowed && (
            <Button mt="md" variant="light" onClick={() => filter({ environment: undefined, application: undefined })}>
              {t("everywhere")}
            </Button>
          )}
        </EmptyState>
      )}
    </Page>
  );
}
