import { useEffect, useEffectEvent, useRef, useState } from "react";
import { Alert, Button, EmptyState, Group, Loader, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { keepPreviousData, useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { IconClockExclamation, IconSearch, IconSearchOff } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { api, ask } from "../../api/client";
import { ApiError } from "../../api/errors";
import { applicationsQuery, environmentsQuery } from "../../api/rights";
import { understand, type Places } from "../../api/search";
import { Failure } from "../../components/Failure";
import { AnchorLink, ButtonLink } from "../../components/links";
import { Page } from "../../components/Page";
import { PlaceFilter } from "../../components/PlaceFilter";
import { useTexts } from "../../i18n";
import { Results } from "./Results";
import { texts } from "./texts";

const route = getRouteApi("/search");

const examples = ["server.port", "spring.datasource", "redis", "application.yaml"];

const useFound = (q: string | undefined, { environment, application }: Places) =>
  useInfiniteQuery({
    queryKey: ["search", q, environment, application],
    queryFn: ({ pageParam: cursor, signal }) =>
      ask(
        api.GET("/v1/configs", {
          params: { query: { q, in: "all", environment, application, cursor, limit: 100 } },
          signal,
        }),
      ),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: ({ next }) => next,
    enabled: q !== undefined,
    placeholderData: keepPreviousData,
    retry: (_, error) => !(error instanceof ApiError),
    meta: { live: false }, // it reads all contents
  });

const tookTooLong = (error: unknown) => error instanceof ApiError && error.code === "timeout";

// The address follows what is typed, and the field follows the address when one goes back.
function useText(q: string, navigate: (q: string) => void) {
  const [text, setText] = useState(q);
  const [settled] = useDebouncedValue(text.trim(), 250);
  const told = useRef(q); // to the address: what is typed meanwhile stays
  useEffect(() => {
    if (told.current !== q) setText(q);
    told.current = q;
  }, [q]);
  const onSettled = useEffectEvent(navigate);
  useEffect(() => {
    if (settled === told.current) return;
    told.current = settled;
    onSettled(settled);
  }, [settled]);
  return [text, setText] as const;
}

// "shop prod server.port" is no text of a config, but says where to look for one.
function Meant({ q }: { q: string }) {
  const t = useTexts(texts);
  const names = (places: { name: string }[] = []) => places.map(({ name }) => name);
  const environments = names(useQuery(environmentsQuery).data);
  const { words, environment, application } = understand(q, environments, names(useQuery(applicationsQuery).data));
  const place = [application, environment].filter(Boolean).join(", ");
  if (!place || words.length === 0) return null;
  const text = words.join(" ");
  return (
    <ButtonLink mt="md" variant="light" to="/search" search={{ q: text, environment, application }}>
      {t("meant", { text, place })}
    </ButtonLink>
  );
}

function Start() {
  const t = useTexts(texts);
  return (
    <EmptyState mt="xl" icon={<IconSearch size={36} stroke={1.5} />} title={t("start")} description={t("start_advice")}>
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
  const t = useTexts(texts);
  const { q, environment, application } = route.useSearch();
  const navigate = route.useNavigate();
  const filter = (change: object) => void navigate({ search: (now) => ({ ...now, ...change }), replace: true });
  const [text, setText] = useText(q ?? "", (typed) => filter({ q: typed || undefined }));
  const found = useFound(q, { environment, application });
  const configs = q === undefined ? [] : (found.data?.pages.flatMap(({ items }) => items) ?? []);
  const isNarrowed = environment !== undefined || application !== undefined;

  return (
    <Page title={t("title")} name={q ? `${q} – ${t("title")}` : t("title")}>
      <Group gap="sm" mb="md">
        <TextInput
          aria-label={t("search")}
          placeholder={t("placeholder")}
          value={text}
          onChange={(event) => setText(event.currentTarget.value)}
          leftSection={found.isFetching ? <Loader size={16} /> : <IconSearch size={16} />}
          autoFocus
          flex={1}
          miw={{ base: "100%", sm: 280 }}
        />
        <PlaceFilter environment={environment} application={application} onChange={filter} />
      </Group>
      {q === undefined && <Start />}
      {found.error && !tookTooLong(found.error) && (
        <Failure error={found.error} retry={() => void found.refetch()} mb="md" />
      )}
      {tookTooLong(found.error) && (
        <Alert color="yellow" role="alert" icon={<IconClockExclamation />} title={t("slow")} mb="md">
          {t("slow_advice")}
        </Alert>
      )}
      {configs.length > 0 && q !== undefined && (
        <>
          <Text size="sm" c="dimmed" mb="xs" role="status">
            {found.hasNextPage ? t("found_more", { number: configs.length }) : t("found", { count: configs.length })}
          </Text>
          <Results configs={configs} words={[q]} />
          {found.hasNextPage && (
            <Button
              mt="md"
              variant="default"
              loading={found.isFetchingNextPage}
              onClick={() => void found.fetchNextPage()}
            >
              {t("more")}
            </Button>
          )}
        </>
      )}
      {q !== undefined && found.isSuccess && !found.isPlaceholderData && configs.length === 0 && (
        <EmptyState
          mt="xl"
          icon={<IconSearchOff size={36} stroke={1.5} />}
          title={t("none", { text: q })}
          description={t("none_advice")}
        >
          {isNarrowed ? (
            <Button mt="md" variant="light" onClick={() => filter({ environment: undefined, application: undefined })}>
              {t("everywhere")}
            </Button>
          ) : (
            <Meant q={q} />
          )}
        </EmptyState>
      )}
    </Page>
  );
}
